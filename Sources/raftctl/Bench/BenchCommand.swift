import ArgumentParser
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
            request as soon as it has the previous response. Exit status 1 if a node is missing an acknowledged write.
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "The number of connections, each with one request in flight.")
    var connections = 64

    @Option(help: ArgumentHelp("Requests per second across all connections; 0 is unlimited.", valueName: "n"))
    var rate = 0

    @Option(help: ArgumentHelp("The percentage of requests that are linearizable reads.", valueName: "percent"))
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

    func validate() throws {
        guard (1...10_000).contains(connections) else {
            throw ValidationError("--connections must be 1 to 10000")
        }
        guard (0...10_000_000).contains(rate) else { throw ValidationError("--rate must be 0 to 10000000") }
        guard (0...100).contains(reads) else { throw ValidationError("--reads must be 0 to 100") }
        guard (1...86_400).contains(duration.seconds) else {
            throw ValidationError("--duration must be 1 to 86400 seconds")
        }
        guard count.map({ (1...1_000_000_000).contains($0) }) ?? true else {
            throw ValidationError("--count must be 1 to 1000000000")
        }
        guard (1...10_000_000).contains(keys) else { throw ValidationError("--keys must be 1 to 10000000") }
        guard (24...1 << 20).contains(valueSize) else {
            throw ValidationError("--value-size must be 24 to 1048576 bytes")
        }
    }

    func run(on client: ClusterClient) throws {
        let nodes = client.nodes
        let members = try client.members()
        let statuses = members.compactMap(\.status)
        if let status = statuses.first {
            for case .stranger(let failure) in nodes.neighbours(at: statuses.compactMap(\.clientAddress), in: status) {
                throw failure
            }
        }
        let targets = try nodes.access.permitted(to.addresses(among: statuses))
        guard !targets.isEmpty else {
            throw ToolFailure(
                "no node to benchmark: no node at \(cluster.endpoints) has a client port and matches --to \(to.rawValue)",
                ToolExit.unavailable)
        }
        let plan = LoadPlan(
            connections: connections, rate: rate, readPercent: reads, count: count ?? Int.max,
            durationSeconds: count == nil ? Int(duration.seconds) : 86_400,
            keys: keys, valueSize: valueSize)
        let clients = (0..<connections).map { nodes.client(at: targets[$0 % targets.count]) { $0.maxInFlight = 1 } }
        let generator = LoadGenerator(on: nodes.loop, connections: clients, plan: plan, onProgress: StandardIO.progress)
        let monitor = LeaderMonitor(nodes, addresses: members.filter { $0.status != nil }.map(\.endpoint))
        monitor.start()
        generator.run()
        StandardIO.endProgress()
        var result = generator.result
        result.leaderChanges = monitor.stop()
        let check = skipCheck ? nil : WriteCheck(nodes, addresses: members.map(\.endpoint)).run(generator.ledger)
        let report = BenchReport(plan: plan, result: result, check: check)
        Console.say(cluster.output == .json ? report.json : report.text)
        if let check, !check.isClean { throw ExitCode(1) }
    }
}

/// The nodes that receive the load.
enum LoadTarget: String, ExpressibleByArgument, CaseIterable {
    case all
    case leader
    case followers

    func addresses(among statuses: [NodeStatus]) -> [Endpoint] {
        statuses.filter { status in
            switch self {
            case .all: true
            case .leader: status.role == "Leader"
            case .followers: status.role == "Follower"
            }
        }.compactMap(\.clientAddress)
    }
}
