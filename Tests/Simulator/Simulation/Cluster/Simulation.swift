import Bytes
import Links
public import PeerProtocol
public import Raft
public import Replica
public import ReplicaTypes
import StateMachine

/// A cluster of real replicas in one thread, under a virtual clock, network and disks: all that happens follows from the settings
/// and a seed. After every turn of a node the safety properties are checked; the first one broken ends the run.
public final class Simulation {
    enum Event {
        case wake(node: Int, boot: UInt64)
        case flush(node: Int, boot: UInt64)
        case input(Input, node: Int, boot: UInt64)
        case diskDone(node: Int, boot: UInt64, queue: Int)
        case logRead(LogRead, member: Member.Number, node: Int, boot: UInt64)
        case snapshotStep(node: Int, boot: UInt64)
        case snapshotRead(SnapshotRead, node: Int, boot: UInt64)
        indirect case snapshotLoad(SnapshotLoad, node: Int, boot: UInt64)
        case request(PeerRequest, exchange: UInt64, recipient: Int)
        case response(PeerResponse, exchange: UInt64)
        case failure(SendFailure, exchange: UInt64)
        case action((Simulation) -> Void)
    }

    public let settings: SimulationSettings
    public let seed: UInt64
    public internal(set) var now = Instant(nanoseconds: 1_000_000_000)
    public let nodes: [SimulatedNode]
    public var network: SimulatedNetwork
    /// Replaces the delays and losses of `network`.
    var links: SimulatedLinks?
    public internal(set) var violation: Violation?
    /// Changes with everything that happens: two runs with the same hash went the same way.
    public internal(set) var traceHash: UInt64 = 0xCBF2_9CE4_8422_2325
    /// The answers to clients, by the request's id. Stays empty while `onAnswer` is set.
    public internal(set) var answers: [ClientRequest.ID: Answer] = [:]
    var onAnswer: ((ClientRequest.ID, Answer) -> Void)?
    /// Called when a process has ended: it answers nobody any more.
    var onEnd: ((_ node: Int) -> Void)?
    /// Called after each turn of a node.
    var onTurnEnd: [(SimulatedNode) -> Void] = []
    /// The time that the node at a place takes to apply an entry on a worker; random by default.
    public var workerMilliseconds: ((Int) -> UInt64)?
    /// Checks the state of the node at a place after each of its turns.
    var stateCheck: ((StateMachine, Int) throws(Violation) -> Void)?
    /// Called after a turn in which a leader has changed the voters, before that is committed.
    var onVotersChanged: (() -> Void)?
    public internal(set) var reports: [String] = []

    /// The answers to operators, by the request's number.
    public internal(set) var adminAnswers: [UInt64: AdminResponse] = [:]
    /// The nodes that ask to be let in, by the request's number. Looked up.
    var joinRequests: [UInt64: (node: Int, boot: UInt64)] = [:]
    var nextAdminRequest: UInt64 = 1

    /// The number of times that a leader read entries from its disk for a follower.
    public internal(set) var logReads = 0
    /// The number of snapshots that nodes made, and of chunks that leaders read of them for followers.
    public internal(set) var snapshotsWritten = 0
    public internal(set) var snapshotReads = 0
    /// The number of times that a disk had no space for an operation.
    public internal(set) var stalls = 0

    /// The number of machines that lost power.
    public internal(set) var powerLosses = 0
    /// The rare events, counted.
    public internal(set) var counters = Counters()

    /// The highest index of a write that a client was told of.
    private(set) var acknowledgedIndex: LogIndex = 0

    var random: SeededRandom
    var queue = EventQueue<Event>()
    var clusterLog = ClusterLog()
    var votes = VoteLedger()
    /// The durable logs of disks that are gone. Looked up.
    var lostDisks: [InstanceID: DurableLog] = [:]
    var repeats = RepeatedCommands()
    /// The last one that somebody has committed.
    var lastConfiguration: (index: LogIndex, configuration: Configuration) = (0, .none)
    var model = Model()
    var observedHealing: ObservedHealing = ObservedHealing()
    var observedPacks: ObservedPacks = ObservedPacks()
    /// The receivers of single answers. Searched where a node dies, in the order of the ids.
    private var receivers: [ClientRequest.ID: (node: Int, receive: (Answer?) -> Void)] = [:]
    private var nextRequest: ClientRequest.ID = 1

    public init(_ settings: SimulationSettings, seed: UInt64) {
        self.settings = settings
        self.seed = seed
        var random = SeededRandom(seed: seed)
        nodes = (0..<settings.nodes).map {
            SimulatedNode(place: $0, clock: SimulatedClock(offsetMilliseconds: Int64(random.next() % 2000)))
        }
        self.random = random
        network = SimulatedNetwork(settings.network, nodes: settings.nodes)
        for node in nodes { node.disk.ignoresSync = settings.ignoresSync }
    }

    // MARK: Time

    /// Lets time pass.
    public func run(forMilliseconds milliseconds: UInt64) { run(forMicroseconds: milliseconds * 1000) }

    public func run(forMicroseconds microseconds: UInt64) {
        let end = now.advanced(byMicroseconds: microseconds)
        while violation == nil, let time = queue.nextTime, time <= end { step() }
        if violation == nil { now = end }
    }

    /// Lets time pass until `isDone`. Returns whether it came to that `withinMilliseconds`.
    public func run(withinMilliseconds limit: UInt64, until isDone: () -> Bool) -> Bool {
        let end = now.advanced(byMilliseconds: limit)
        while violation == nil, !isDone() {
            guard let time = queue.nextTime, time <= end else { return false }
            step()
        }
        return violation == nil
    }

    /// Does something later, in its turn.
    public func after(milliseconds: UInt64, _ action: @escaping (Simulation) -> Void) {
        queue.add(.action(action), at: now.advanced(byMilliseconds: milliseconds))
    }

    private func step() {
        guard let (time, event) = queue.removeFirst() else { return }
        invariant(time >= now, "time runs backwards")
        now = time
        trace(time.nanoseconds)
        switch event {
        case .wake(let node, let boot):
            nodes[node].wakeTime = .never
            deliver(.tick, to: node, boot: boot)
        case .flush(let node, let boot): flush(nodes[node], boot: boot)
        case .input(let input, let node, let boot): deliver(input, to: node, boot: boot)
        case .diskDone(let node, let boot, let queue): finishJob(nodes[node], boot: boot, queue: queue)
        case .logRead(let read, let member, let node, let boot):
            finishLogRead(read, member: member, at: nodes[node], boot: boot)
        case .snapshotStep(let node, let boot): finishSnapshotStep(nodes[node], boot: boot)
        case .snapshotRead(let read, let node, let boot): finishSnapshotRead(read, at: nodes[node], boot: boot)
        case .snapshotLoad(let load, let node, let boot): finishSnapshotLoad(load, at: nodes[node], boot: boot)
        case .request(let request, let exchange, let recipient): arrive(request, exchange: exchange, at: recipient)
        case .response(let response, let exchange): arrive(response, exchange: exchange)
        case .failure(let failure, let exchange): fail(exchange, failure)
        case .action(let action): action(self)
        }
    }

    /// Keeps a line for people, with the time.
    func report(_ line: String) {
        if reports.count < 5000 { reports.append("\(now.nanoseconds / 1_000_000) ms, \(line)") }
    }

    func trace(_ value: UInt64) { traceHash = (traceHash ^ value) &* 0x0000_0100_0000_01B3 }

    func fail(_ violation: Violation) { self.violation = self.violation ?? violation }

    // MARK: Clients

    /// Has a client ask `node`. The answer comes in `answers`; a node that does not run answers nothing.
    @discardableResult
    public func submit(_ body: ClientRequest.Body, to node: Int) -> ClientRequest.ID {
        defer { nextRequest += 1 }
        let request = ClientRequest(id: nextRequest, body: body)
        queue.add(.input(.client(request), node: node, boot: nodes[node].boot), at: now)
        return nextRequest
    }

    /// Has a client ask `node`, and gives it the answer; `nil` if the process does not run, or ends before.
    func ask(_ body: ClientRequest.Body, at node: Int, then receive: @escaping (Answer?) -> Void) {
        guard nodes[node].isRunning else { return receive(nil) }
        receivers[submit(body, to: node)] = (node, receive)
    }

    /// A process that has ended answers nobody any more.
    func endRequests(at node: Int) {
        for id in receivers.keys.sorted() where receivers[id]?.node == node {
            receivers.removeValue(forKey: id)?.receive(nil)
        }
        onEnd?(node)
    }

    func answered(_ answer: Answer, to id: ClientRequest.ID) {
        if let revision = answer.acknowledgedRevision, !settings.hasSeveralClusters {
            acknowledgedIndex = max(acknowledgedIndex, revision)
            do throws(Violation) {
                try clusterLog.checkAcknowledged(revision)
            } catch {
                fail(error)
            }
        }
        counters.note(answer)
        if let receiver = receivers.removeValue(forKey: id) { return receiver.receive(answer) }
        if let onAnswer { onAnswer(id, answer) } else { answers[id] = answer }
    }

    // MARK: What is going on

    /// The node that leads the highest term among those that believe they lead.
    public var leader: SimulatedNode? {
        nodes.filter(\.isLeader).max { $0.replica?.raft.currentTerm ?? 0 < $1.replica?.raft.currentTerm ?? 0 }
    }

    /// The number of terms that had a leader.
    public var elections: Int { clusterLog.elections }
}

/// The settings of a simulated cluster and its world.
public struct SimulationSettings: Sendable {
    public var nodes = 3
    /// The number of nodes that form the cluster, the first ones; `nil` for all. The others are there to join it.
    public var founders: Int?
    /// True if nodes may form clusters of their own. That turns off the checks that assume a single log.
    public var hasSeveralClusters: Bool = false
    /// False if clients send commands that ``Model`` does not know. States are then not compared with it.
    var hasModel: Bool = true
    /// The directories that every node finds when a purge looks for leftovers.
    public var leftovers: [String] = []
    /// True if machines that start again together have other addresses then, and lost disks are replaced.
    public var moves = false
    /// True if `--peers` gives names with the addresses.
    public var namesPeers = true
    /// Segments are small, so that crashes fall between them too.
    public var replica = ReplicaSettings(
        raft: RaftSettings(), log: SegmentedLog.Settings(segmentSize: 16 << 10, maxBatchSize: 8 << 10))
    public var network = NetworkSettings()
    /// The duration of a job of the disk, in microseconds.
    public var diskMicroseconds: ClosedRange<UInt64> = 100...600
    /// True if a crash leaves parts of what was not synced.
    public var tearsWrites = true
    public var ignoresSync = false
    /// True if turns end early, so that replicas spread their work over several.
    public var hasShortTurns: Bool = false

    public init() {}
}
