import ArgumentParser
import Bytes
import HTTP

/// `raftctl leases`: who holds what.
struct LeasesCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "leases", abstract: "Lists the active leases and their owners.",
        discussion: """
            Leases with the prefix kv/ belong to keys with a TTL. JSON output has one object per line.
            """)

    @Argument(help: "The name prefix. Omit it to list all.")
    var prefix = ""

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let target = "/v1/leases?prefix=\(RequestTarget.percentEncoded(prefix.utf8))"
        let list = PagedList(target: target, member: "leases", isStale: stale)
        let columns: [String] = ["LEASE", "OWNER", "TOKEN", "TTL", "VALUE"]
        let outcome: PagedList.Outcome = try list.show(on: client, as: cluster.output, columns: columns) { lease in
            let text = { (name: String) in ShownText.shown(lease[name]?.string) }
            return [
                text("name"), text("owner"), lease["token"]?.uint64.map(String.init) ?? "-",
                lease["ttl"]?.double.map(Printable.duration(seconds:)) ?? "-", text("value"),
            ]
        }
        if outcome.count == 0 {
            ListingNotice.misplacedVerb(prefix, takenAs: "a prefix", toList: "leases", run: "leases")
        }
    }
}

/// `raftctl release`: ends a lease whose owner will not.
struct ReleaseCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "release", abstract: "Releases a lease before it expires.",
        discussion: """
            Further writes under the lease are rejected. If the lease has a new owner, the fencing token does not \
            match and nothing changes.
            """)

    @Argument(help: "The lease.")
    var lease: String

    @Argument(help: "The lease's fencing token, as shown by `raftctl leases`.")
    var token: UInt64

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let target = "/v1/leases/\(RequestTarget.percentEncoded(lease.utf8))?token=\(token)"
        let request = HTTPClientRequest(.delete, target, headers: [idempotency.header])
        let isEnded = try client.send(request, effect: .once).document()["deleted"]?.bool ?? false
        guard isEnded else {
            throw ToolFailure("\(lease) is not held with token \(token): it has already expired or been released")
        }
        reportDone("\(lease) released")
    }
}
