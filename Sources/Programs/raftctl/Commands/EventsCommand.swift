import ArgumentParser
import Bytes
import Console

/// `raftctl events`: what has happened lately to the cluster and its members.
struct EventsCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "events", abstract: "Shows recent events from all reachable members.",
        discussion: "Each node keeps its last 50 events until it stops. JSON output has one object per line.")

    /// The most events that one node keeps, and that `/v1/cluster` returns.
    private static let limits: (node: Int, cluster: Int) = (50, 100)

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let events: [JSONObject] = try client.health().events
        for event in events.reversed() {
            let text = { (name: String) in ShownText.line(event[name]?.string) }
            switch cluster.output {
            case .table: Console.say("\(text("time"))  \(text("node_id"))  \(text("level"))  \(text("message"))")
            case .json: Console.say(JSONValue.object(event).text)
            }
        }
        if Self.mayBeCut(events) {
            ListingNotice.cut("only the newest events are shown: see the nodes' logs for older ones", isExpected: false)
        }
    }

    /// True if the events have reached a limit of the server.
    static func mayBeCut(_ events: [JSONObject]) -> Bool {
        let byNode: [String?: [JSONObject]] = Dictionary(grouping: events) { $0["node_id"]?.string }
        return events.count >= limits.cluster || byNode.values.contains { $0.count >= limits.node }
    }
}
