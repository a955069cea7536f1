import ArgumentParser
import Bytes
import Console
import Glibc
import Load
import Reactor

/// `raftctl bench`: generates load, then checks that no acknowledged write is missing.
struct BenchCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench",
        abstract: "Generates load, then verifies that every node has every acknowledged write.",
        discussion: """
            With --rate, the load is open-loop: requests are scheduled at fixed times, and latency is measured from \
            the scheduled time, including any wait for a free connection. Without it, each connection sends its next \
            request as soon as it has the previous response.

            The workloads puts and mixed write the keys bench/00000000 and up, and skip one that holds other data. \
            In the workload sessions, each turn appends a step with heap tags to a session log, and reads the log's \
            last five entries. --rate and --count then count turns. Each run has new logs and heaps under bench/run-.

            A node that joins during the run gets a share of the load, and one that leaves loses its share. The check \
            covers the members at the end. SIGUSR1 ends the load early, and the check follows.

            A member whose client port is out of reach gets no load, and is verified by its state hash, which takes up \
            to 10 s more.

            The data stays unless you give --cleanup. A run that fills the cluster stops, and deletes what it has written.

            Exit status 1 if a node cannot be checked, an acknowledged write is missing, duplicated or out of order, a \
            turn reads a stale log, the cluster is full, no write succeeds, or a run with --count stops after 30 s \
            without a successful request.
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(
        help: ArgumentHelp(
            "The kind of load. The default is puts, or mixed with --reads.", valueName: "puts|mixed|sessions"))
    var workload: WorkloadKind?

    @Option(help: "The number of connections, each with one request in flight.")
    var connections = 64

    @Option(help: ArgumentHelp("Requests per second across all connections; 0 is unlimited.", valueName: "n"))
    var rate = 0

    @Option(
        help: ArgumentHelp(
            "The percentage of requests that are linearizable reads; --workload mixed makes the default 80. The first request is always a put.",
            valueName: "percent"))
    var reads = DefaultedNumber(default: 0)

    @Option(help: ArgumentHelp("The total number of requests. Without it, --duration applies.", valueName: "n"))
    var count: Int?

    @Option(help: ArgumentHelp("How long to run, in seconds or with a unit, such as 2m.", valueName: "time"))
    var duration: TimeSpan = TimeSpan(seconds: 10)

    @Option(help: ArgumentHelp("The number of distinct keys.", valueName: "n"))
    var keys = DefaultedNumber(default: 10_000)

    @Option(help: ArgumentHelp("The number of session logs for --workload sessions.", valueName: "n"))
    var sessions = DefaultedNumber(default: 1_000)

    @Option(help: ArgumentHelp("The size of each value, or each step's code, in bytes, at least 24.", valueName: "n"))
    var valueSize = 256

    @Option(help: ArgumentHelp("The nodes that receive the load.", valueName: "all|leader|followers"))
    var to = LoadTarget.all

    @Flag(
        help: "Retry a lost connection, 503 or 504 at the next node for up to 10 s. Writes get an Idempotency-Key.")
    var retry = false

    @Flag(help: "Skip the final verification of every node.")
    var skipCheck = false

    @Flag(
        help:
            "Delete the workload's data of this and earlier runs at the end, also after Ctrl-C. With --count 0, do only that."
    )
    var cleanup: Bool = false

    @Flag(help: "With --output json, add the acknowledged writes and the backlog of each 100 ms.")
    var timeline: Bool = false

    /// For `scripts/loadtest`: adds ``LoadResult/gaps``, ``LoadResult/intervals`` and the start time to the JSON output.
    @Flag(help: .private)
    var gaps: Bool = false

    /// For `scripts/loadtest`: adds a ``BenchHistory`` and the start time to the JSON output.
    @Flag(help: .private)
    var history: Bool = false

    func validate() throws {
        guard (1...10_000).contains(connections) else {
            throw ValidationError("--connections must be 1 to 10000")
        }
        guard (0...10_000_000).contains(rate) else { throw ValidationError("--rate must be 0 to 10000000") }
        guard (0...100).contains(reads.value) else { throw ValidationError("--reads must be 0 to 100") }
        guard (1...86_400).contains(duration.seconds) else {
            throw ValidationError("--duration must be 1 to 86400 seconds")
        }
        guard count.map({ (1...1_000_000_000).contains($0) || $0 == 0 && cleanup }) ?? true else {
            throw ValidationError("--count must be 1 to 1000000000, or 0 with --cleanup")
        }
        guard (1...10_000_000).contains(keys.value) else { throw ValidationError("--keys must be 1 to 10000000") }
        guard (1...1_000_000).contains(sessions.value) else { throw ValidationError("--sessions must be 1 to 1000000") }
        guard kind == .mixed || reads.value == 0 else {
            throw ValidationError("--workload \(kind) has no --reads: omit it, or give --workload mixed")
        }
        guard kind != .sessions || keys.given == nil else {
            throw ValidationError("--workload sessions has no --keys: give --sessions")
        }
        guard kind == .sessions || sessions.given == nil else {
            throw ValidationError("--sessions needs --workload sessions")
        }
        guard (24...1 << 20).contains(valueSize) else {
            throw ValidationError("--value-size must be 24 to 1048576 bytes")
        }
    }

    func run(on client: ClusterClient) throws {
        let plan = makePlan()
        let data: any BenchData =
            kind == .sessions ? BenchSessions(client: client, plan: plan) : BenchKeys(client: client, plan: plan)
        guard count != 0 else { return try cleanUp(data) }
        let nodes = client.nodes
        let members = try BenchMembers(client, target: to, endpoints: "\(cluster.endpoints)")
        let generator = LoadGenerator(
            on: nodes.loop, plan: plan, workload: try data.prepare(), onProgress: StandardIO.progress)
        let interruption = try Interruption(on: nodes.loop, onSignal: generator.stop)
        defer { interruption.end() }
        let earlyEnd = try SignalWatcher(on: nodes.loop, signal: SIGUSR1, generator.stop)
        defer { earlyEnd.close() }
        let startedAt: UInt64 = Moment.unixMilliseconds
        members.run(generator, recordingGaps: gaps, history: history)
        var result = generator.result
        result.leaderChanges = members.monitor.leaderChanges

        // A full cluster rejects the writes of applications, so it does not wait for the check.
        let isFull = result.spaceError != nil
        let checker = WriteCheck(nodes: nodes, members: members, interruption: interruption)
        let check = skipCheck || isFull ? nil : checker.run(data)
        var problems = problems(of: result)
        // Each deletion would first try the address of a leader that has left.
        client.forgetClientAddresses()
        do {
            if cleanup || isFull { try data.delete(includingEarlierRuns: cleanup) }
        } catch let failure as ToolFailure {
            problems.append(
                "cannot delete the \(kind.itemNoun)s: \(failure.message). Retry with `\(data.cleanupCommand)`")
        }

        let course: BenchHistory? = result.history.map {
            BenchHistory($0, startedAt: startedAt, members: members, nodes: nodes)
        }
        let report = BenchReport(
            workload: kind, plan: plan, result: result, check: check,
            loaded: generator.loaded, data: data,
            isInterrupted: interruption.isReceived, showsTimeline: timeline, history: course)
        StandardIO.endProgress()
        Console.say(cluster.output == .json ? report.json : report.text)
        for problem in problems { Console.complain(problem) }
        if !problems.isEmpty || check?.isClean == false { throw ExitCode.failure }
    }

    private var kind: WorkloadKind { workload ?? (reads.value > 0 ? .mixed : .puts) }

    private func makePlan() -> LoadPlan {
        var plan = LoadPlan(
            connections: connections, rate: rate, readPercent: reads.given ?? (kind == .mixed ? 80 : 0),
            count: count ?? Int.max, durationSeconds: count == nil ? Int(duration.seconds) : 86_400,
            items: kind == .sessions ? sessions.value : keys.value, valueSize: valueSize)
        if retry { plan.idempotencyPrefix = "\(Hex.encode(UInt64.random(in: 0 ... .max)))-" }
        return plan
    }

    private func problems(of result: LoadResult) -> [String] {
        if let reason = result.spaceError {
            let items = kind == .sessions ? "steps" : "keys"
            return [
                "the run stopped because the cluster is full (\(reason)). Lower --value-size, or write fewer \(items)"
            ]
        }
        if result.isAbandoned {
            return ["the run stopped because no request succeeded for \(LoadPlan.outageSeconds) s: see the errors"]
        }
        if let stale = result.errors[SessionWorkload.staleRead] {
            return [
                "\(ShownText.count(stale, "read")) lacked an acknowledged append: check that nothing else deletes or caches the logs under \(SessionRun.commonPrefix)"
            ]
        }
        let (noun, latency) = reads.value == 100 ? ("read", result.reads) : (kind.writeNoun, result.writes)
        guard !result.errors.isEmpty else { return [] }
        if latency.count == 0 { return ["no \(noun) succeeded: see the errors"] }
        return result.operations.count == 0 ? ["no \(kind.operationNoun) succeeded: see the errors"] : []
    }

    private func cleanUp(_ data: any BenchData) throws {
        try data.delete(includingEarlierRuns: true)
        StandardIO.endProgress()
        var document = JSONObject()
        for tally in data.tallies {
            document["\(tally.noun)s_left"] = JSONValue(UInt64(tally.left))
            document["\(tally.noun)s_deleted"] = JSONValue(UInt64(tally.deleted))
        }
        let counts = data.tallies.map { ShownText.count($0.deleted, $0.noun) }.joined(separator: " and ")
        Console.say(cluster.output == .json ? JSONValue.object(document).text : "\(counts) deleted")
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
