import ArgumentParser
import Bytes
import Console
import HTTP
import Load
import Reactor
import Transport

/// `raftctl bench`: sends puts and reads, then checks that no acknowledged write is missing.
struct BenchCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench",
        abstract: "Generates load, then verifies that every node has every acknowledged put.",
        discussion: """
            With --rate, the load is open-loop: requests are scheduled at fixed times, and latency is measured from \
            the scheduled time, including any wait for a free connection. Without it, each connection sends its next \
            request as soon as it has the previous response.

            The keys are bench/00000000 and up, and stay unless you give --cleanup. One that holds other data is \
            skipped. A run that fills the cluster stops, and deletes the keys that it has written.

            Exit status 1 if a node is missing an acknowledged write or cannot be checked, the cluster is full, no \
            put succeeds, or a run with --count stops after 30 s without a successful request.
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "The number of connections, each with one request in flight.")
    var connections = 64

    @Option(help: ArgumentHelp("Requests per second across all connections; 0 is unlimited.", valueName: "n"))
    var rate = 0

    @Option(
        help: ArgumentHelp(
            "The percentage of requests that are linearizable reads. The first request is always a put.",
            valueName: "percent"))
    var reads = 0

    @Option(help: ArgumentHelp("The total number of requests. Without it, --duration applies.", valueName: "n"))
    var count: Int?

    @Option(help: ArgumentHelp("How long to run, in seconds or with a unit, such as 2m.", valueName: "time"))
    var duration: TimeSpan = TimeSpan(seconds: 10)

    @Option(help: ArgumentHelp("The number of distinct keys.", valueName: "n"))
    var keys = 10_000

    @Option(help: ArgumentHelp("The size of each value in bytes, at least 24.", valueName: "n"))
    var valueSize = 256

    @Option(help: ArgumentHelp("The nodes that receive the load.", valueName: "all|leader|followers"))
    var to = LoadTarget.all

    @Flag(help: "Skip the final verification of every node.")
    var skipCheck = false

    @Flag(help: "Delete the keys of this and earlier runs at the end, also after Ctrl-C. With --count 0, do only that.")
    var cleanup: Bool = false

    @Flag(help: "With --output json, add the number of acknowledged puts in each 100 ms.")
    var timeline: Bool = false

    /// For `scripts/loadtest`: adds ``LoadResult/gaps`` and the start time to the JSON output.
    @Flag(help: .private)
    var gaps: Bool = false

    func validate() throws {
        guard (1...10_000).contains(connections) else {
            throw ValidationError("--connections must be 1 to 10000")
        }
        guard (0...10_000_000).contains(rate) else { throw ValidationError("--rate must be 0 to 10000000") }
        guard (0...100).contains(reads) else { throw ValidationError("--reads must be 0 to 100") }
        guard (1...86_400).contains(duration.seconds) else {
            throw ValidationError("--duration must be 1 to 86400 seconds")
        }
        guard count.map({ (1...1_000_000_000).contains($0) || $0 == 0 && cleanup }) ?? true else {
            throw ValidationError("--count must be 1 to 1000000000, or 0 with --cleanup")
        }
        guard (1...10_000_000).contains(keys) else { throw ValidationError("--keys must be 1 to 10000000") }
        guard (24...1 << 20).contains(valueSize) else {
            throw ValidationError("--value-size must be 24 to 1048576 bytes")
        }
    }

    func run(on client: ClusterClient) throws {
        guard count != 0 else { return try cleanUp(on: client) }
        let nodes = client.nodes
        let found = BenchNodes.currentMembers(among: try client.members())
        let members = try BenchNodes(found, nodes)
        let targets = try targets(among: members, nodes.access)
        // The cleanup must survive the loss of the node in --endpoints.
        try client.learnEndpoints()
        let stored = try BenchKeys(client: client).list()
        let generator = LoadGenerator(
            on: nodes.loop,
            connections: (0..<connections).map {
                nodes.client(at: targets[$0 % targets.count].endpoint) { $0.maxInFlight = 1 }
            }, plan: plan, foreignKeys: Set(stored.filter { $0.sequence == nil }.map(\.number)),
            onProgress: StandardIO.progress)
        let interruption = try Interruption(on: nodes.loop, onSignal: generator.stop)
        defer { interruption.end() }
        let monitor = LeaderMonitor(nodes, addresses: found.filter { $0.status != nil }.map(\.endpoint))
        monitor.start()
        generator.run(recordingGaps: gaps)
        var result = generator.result
        result.leaderChanges = monitor.stop()

        // A full cluster rejects the writes of applications, so it does not wait for the check.
        let isFull = result.spaceError != nil
        let checker = WriteCheck(nodes: nodes, members: members, interruption: interruption)
        let check = skipCheck || isFull ? nil : checker.run(generator.ledger)
        var tally = KeyTally(left: generator.writtenKeys.union(stored.filter { $0.sequence != nil }.map(\.number)))
        var problems = problems(of: result)
        do {
            if cleanup || isFull { try delete(on: client, &tally) { cleanup || generator.writtenKeys.contains($0) } }
        } catch let failure as ToolFailure {
            problems.append("cannot delete the keys: \(failure.message). Retry with `\(BenchKeys.cleanupCommand)`")
        }

        let report = BenchReport(
            plan: plan, result: result, check: check, loaded: targets.prefix(min(connections, result.sent)).map(\.id),
            keys: tally, isInterrupted: interruption.isReceived, showsTimeline: timeline)
        StandardIO.endProgress()
        Console.say(cluster.output == .json ? report.json : report.text)
        for problem in problems { Console.complain(problem) }
        if !problems.isEmpty || check?.isClean == false { throw ExitCode.failure }
    }

    private var plan: LoadPlan {
        LoadPlan(
            connections: connections, rate: rate, readPercent: reads, count: count ?? Int.max,
            durationSeconds: count == nil ? Int(duration.seconds) : 86_400, keys: keys, valueSize: valueSize)
    }

    /// The addresses that receive the load. Warns of each member that is unreachable.
    private func targets(among members: BenchNodes, _ access: Access) throws(ToolFailure) -> [AdvertisedAddress] {
        let balanced: [AdvertisedAddress] = to == .all ? members.balanced : []
        let action: String = balanced.isEmpty ? "load or check" : "check"
        for member in members.unreachable { Console.complain("warning: cannot \(action) \(member)") }
        let selected = members.reachable.filter { to.includes(role: $0.role) }.map(\.address) + balanced
        let permitted = try access.permitted(selected.map(\.endpoint))
        guard !permitted.isEmpty else {
            throw ToolFailure(
                "no node to benchmark: no node at \(cluster.endpoints) has a reachable client port and matches --to \(to.rawValue)",
                ToolExit.unavailable)
        }
        return selected.filter { permitted.contains($0.endpoint) }
    }

    private func problems(of result: LoadResult) -> [String] {
        if let reason = result.spaceError {
            return ["the run stopped because the cluster is full (\(reason)). Lower --keys or --value-size"]
        }
        if result.isAbandoned {
            return ["the run stopped because no request succeeded for \(LoadPlan.outageSeconds) s: see the errors"]
        }
        let (kind, latency) = reads == 100 ? ("read", result.reads) : ("put", result.puts)
        return latency.count == 0 && !result.errors.isEmpty ? ["no \(kind) succeeded: see the errors"] : []
    }

    private func cleanUp(on client: ClusterClient) throws {
        var tally = KeyTally(left: [])
        try delete(on: client, &tally) { _ in true }
        StandardIO.endProgress()
        let document: JSONValue = ["keys_left": JSONValue(UInt64(0)), "keys_deleted": JSONValue(UInt64(tally.deleted))]
        Console.say(cluster.output == .json ? document.text : "\(ShownText.count(tally.deleted, "key")) deleted")
    }

    private func delete(on client: ClusterClient, _ tally: inout KeyTally, where isSelected: (Int) -> Bool) throws {
        try BenchKeys(client: client).delete(where: isSelected) { numbers in
            tally.deleted += numbers.count
            tally.left.subtract(numbers)
        }
        tally.left = tally.left.filter { !isSelected($0) }
    }
}

/// The nodes that receive the load.
enum LoadTarget: String, ExpressibleByArgument, CaseIterable {
    case all
    case leader
    case followers

    func includes(role: String) -> Bool {
        switch self {
        case .all: true
        case .leader: role == "Leader"
        case .followers: role == "Follower"
        }
    }
}
