import ArgumentParser
import Bytes
import Console
import HTTP
import Reactor

/// `raftctl purge`: erases deleted data, and waits until every member has confirmed that.
struct PurgeDataCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "purge", abstract: "Erases deleted data from the files and histories of every member.",
        discussion: """
            Live data is not changed. Watches cannot start before the purge afterwards. Exit status 1 if a member is \
            not done; it then finishes by itself.
            """)

    /// The time for which the last members may be unreachable or a pack unreadable, as during a restart.
    private static let graceSeconds: UInt64 = 20

    @Option(
        help: ArgumentHelp(
            "How long to wait for all members. (default: 10m, or 20s once only unreachable ones remain)",
            valueName: "time"))
    var wait: TimeSpan?

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let response = try client.send(HTTPClientRequest(.post, "/v1/purge"), effect: .once)
        guard let index = try response.document()["index"]?.uint64 else {
            throw ToolFailure("the response names no purge: check that --endpoints leads to raftd")
        }
        let status = try awaitPurge(index, on: client)
        if cluster.output == .json { Console.say(JSONValue.object(status).text) }
        if cluster.output == .table { Self.listRemovedDisks(in: status) }
        guard status["done"]?.bool == true else {
            Console.complain("the purge is not complete on these members:")
            for member in Self.pending(status) { Console.complain("  \(Self.line(member))") }
            throw ToolFailure("They finish by themselves once the cause is gone; raftctl status lists them until then")
        }
        guard cluster.output == .table else { return }
        let members = ShownText.count(status["members"]?.array?.count ?? 0, "member")
        Console.say("data deleted before revision \(index) is erased on \(members)")
    }

    private static func listRemovedDisks(in status: JSONObject) {
        for disk in (status["removed_disks"]?.array ?? []).compactMap(\.object) {
            let (name, instance, time) = (disk["node_id"]?.string, disk["instance_id"]?.string, disk["removed"]?.string)
            Console.say(
                """
                not erased: the disk of \(ShownText.shown(name)) (instance \(ShownText.line(instance))), removed \
                automatically at \(ShownText.line(time)); erase it yourself if it still exists
                """)
        }
    }

    /// - Returns: the last status.
    private func awaitPurge(_ index: UInt64, on client: ClusterClient) throws -> JSONObject {
        defer { StandardIO.endProgress() }
        let start = client.nodes.loop.nowNanoseconds
        var lastActive: UInt64 = 0
        while true {
            let status = try client.send(HTTPClientRequest(.get, "/v1/purge?index=\(index)"), effect: .none).document()
            let seconds = (client.nodes.loop.nowNanoseconds - start) / 1_000_000_000
            let awaited = Self.pending(status).filter { $0["leftovers"]?.array?.isEmpty ?? true }
            let isBlocked = status["blocked"]?.bool == true
            if !isBlocked, awaited.contains(where: { $0["reason"]?.string != "it is unreachable" }) {
                lastActive = seconds
            }
            guard let first = awaited.first, seconds < wait?.seconds ?? min(600, lastActive + Self.graceSeconds) else {
                return status
            }
            StandardIO.progress("waiting for \(Self.line(first))")
            client.nodes.pause(milliseconds: 250)
        }
    }

    private static func pending(_ status: JSONObject) -> [JSONObject] {
        (status["members"]?.array ?? []).compactMap(\.object).filter { $0["done"]?.bool != true }
    }

    private static func line(_ member: JSONObject) -> String {
        "\(ShownText.shown(member["node_id"]?.string)): \(ShownText.line(member["reason"]?.string))"
    }
}
