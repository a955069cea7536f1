import Bytes
import DataFiles
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// Watches a node of a simulated cluster: what it has its disk do, and what it has told others by then.
final class ClusterRecorder {
    let simulation: Simulation
    private let node: SimulatedNode
    private(set) var trace: DiskTrace

    /// Every entry that stood in a log, and the term of the one before it.
    private var entries: [LogPosition: (entry: LogEntry, previous: Term)] = [:]
    /// The ends of the logs that the node had: one more with every truncation and installation.
    private var tips: [LogPosition] = [.zero]
    private var commitIndex: LogIndex = 0
    private var expectation = Expectation()

    /// - Parameter place: the node that is watched. It starts later.
    init(_ settings: SimulationSettings, seed: UInt64, watching place: Int) {
        simulation = Simulation(settings, seed: seed)
        node = simulation.nodes[place]
        node.disk.recording = []
        let newcomer = FormatFile(
            nodeID: node.nodeID, instance: InstanceID(high: 1, low: 2), clusterID: .none, diskFormat: .newest)
        trace = DiskTrace(settings: settings.replica.log, newcomer: newcomer)
    }

    /// The number of times that the node went on with another log.
    var logSwitches: Int { tips.count - 1 }

    /// The number of snapshots that it took from leaders.
    private(set) var installs = 0

    // MARK: The script

    /// Lets time pass until `isDone`.
    /// - Throws: it does not come to that in ten seconds, or a promise is broken without any crash.
    func run(_ what: String, until isDone: () -> Bool) throws(Violation) {
        let isThere = simulation.run(withinMilliseconds: 10_000) {
            record()
            return isDone()
        }
        if let violation = simulation.violation { throw violation }
        guard isThere else { throw Violation("\(what) does not come: \(simulation.states)") }
    }

    func run(forMilliseconds milliseconds: UInt64) throws(Violation) {
        let end = simulation.now.advanced(byMilliseconds: milliseconds)
        simulation.after(milliseconds: milliseconds) { _ in }
        try run("the end of \(milliseconds) ms") { simulation.now >= end }
    }

    /// Starts processes, and lets them do what they do at once.
    func start(_ places: [Int]) throws(Violation) {
        for place in places { simulation.start(place) }
        record()
        if let violation = simulation.violation { throw violation }
    }

    /// Puts a value of so many bytes, through the node at `place`.
    func put(_ size: Int, at place: Int) throws(Violation) {
        let number = entries.count
        let id = simulation.submit(
            .write(
                .put(
                    key: Array("key-\(number % 5)".utf8), value: Array(repeating: UInt8(number & 0xFF), count: size),
                    condition: .none)), to: place)
        try run("an answer") { simulation.answers[id] != nil }
    }

    /// Gives heaps contents of so many bytes, all at once, through the node at `place`.
    func store(_ sizes: [Int], at place: Int) throws(Violation) {
        let ids = sizes.enumerated().map { number, size in
            let put = Operation.contents(.put(heap: Array("heap-\(number)".utf8), Manifest(), .none))
            return simulation.submit(.contents(.store(Array(repeating: 9, count: size), put, key: nil)), to: place)
        }
        try run("the uploads") { ids.allSatisfy { simulation.answers[$0]?.acknowledgedRevision != nil } }
    }

    /// A put without waiting for an answer.
    func propose(_ size: Int, at place: Int) {
        simulation.submit(
            .write(.put(key: Array("proposed".utf8), value: Array(repeating: 7, count: size), condition: .none)),
            to: place)
    }

    /// Waits until everything is durable and sealed.
    func seal() throws(Violation) {
        try run(forMilliseconds: 500)
        expectPromised()
        trace.append([.sealed])
    }

    // MARK: Watching

    /// Records the disk operations and promises since the last time. Operations of one event are whole jobs: what they wrote is durable
    /// behind them, and is promised later.
    private func record() {
        let operations = node.disk.recording ?? []
        node.disk.recording = []
        for other in simulation.nodes { if let raft = other.replica?.raft { learn(raft.log) } }
        if let raft = node.replica?.raft { learn(raft) }
        if !operations.isEmpty {
            expectPromised()
            let widened = widen(by: operations)
            trace.append([.mayFind { $0 = widened }])
            trace.append(operations.map { .operation($0) })
            narrow()
        }
        expectation.promises = node.promises
    }

    /// Demands from here on all that was promised by now.
    private func expectPromised() {
        let expectation = expectation
        trace.append([.mustFind { $0 = expectation }])
    }

    private func learn(_ raft: Raft) {
        let (last, tip) = (raft.log.lastPosition, tips[tips.count - 1])
        if last != tip {
            let isLonger = raft.log.base != last && chain(to: last).holds(tip)
            if isLonger { tips[tips.count - 1] = last } else { tips.append(last) }
        }
        commitIndex = max(commitIndex, raft.commitIndex)
        if expectation.hardStates.last != raft.hardState { expectation.hardStates.append(raft.hardState) }
    }

    private func learn(_ log: RaftLog) {
        var index = log.lastIndex
        while index > 0, let entry = log.entry(at: index), entries[entry.position] == nil {
            entries[entry.position] = (entry, log.term(at: index - 1) ?? 0)
            index -= 1
        }
    }

    private func chain(to last: LogPosition) -> Expectation.Chain {
        var chain = Expectation.Chain()
        var position = last
        while position.index > 0, let (entry, previous) = entries[position] {
            chain.entries.append(entry)
            position = LogPosition(index: position.index - 1, term: previous)
        }
        invariant(position.index == 0, "entry \(position) stood in no log")
        chain.entries.reverse()
        chain.committed = commitIndex
        return chain
    }

    // MARK: Expecting

    /// The expectation while `operations` are performed: besides what could be found before, what they write.
    private func widen(by operations: [DiskOperation]) -> Expectation {
        expectation.chains = tips.map(chain)
        for operation in operations {
            switch operation {
            case .write(let path, _, let bytes) where path.hasPrefix(FormatFile.path):
                // discarded: what is no FORMAT is a part of it, and no such thing is written here
                if let format = try? FormatFile.decode(bytes) { expectation.formats.append(format) }
            case .rename(_, let path):
                let name = path.split(separator: "/").last.map(String.init) ?? path
                guard let snapshot = SnapshotFile.parse(name) else { continue }
                expectation.snapshots.append(snapshot.position)
                if snapshot.isReceived { installs += 1 }
            default: break
            }
        }
        return expectation
    }

    private func narrow() {
        guard node.isRunning else { return }
        expectation.mayBeEmpty = false
        expectation.formats = Array(expectation.formats.suffix(1))
        expectation.snapshots = [expectation.snapshots.max { $0.index < $1.index } ?? .zero]
    }
}
