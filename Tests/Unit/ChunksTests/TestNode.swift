import Bytes
import DataFiles
import Diagnostics
import PeerProtocol
import Raft
import ReplicaTypes
import Testing

@testable import Chunks
@testable import StateMachine

/// Files in a dictionary.
struct Files: DirectoryImage {
    var contents: [String: [UInt8]] = [:]

    func names(in directory: String) -> [String] { contents.keys.map { String($0.split(separator: "/")[1]) }.sorted() }
    func size(of path: String) -> UInt64? { contents[path].map { UInt64($0.count) } }

    func read(_ path: String, offset: UInt64, count: Int) -> [UInt8] {
        Array(contents[path]?.dropFirst(Int(offset)).prefix(count) ?? [])
    }

    mutating func perform(_ operation: DiskOperation) {
        switch operation {
        case .write(let path, _, let bytes): contents[path] = bytes
        case .rename(let from, let to): contents[to] = contents.removeValue(forKey: from)
        case .remove(let path): contents[path] = nil
        default: break
        }
    }
}

/// The first member of a cluster, which applies its own commands at once. The other members are a closure.
final class TestNode {
    static let members: [Member] = (1...3).map {
        Member(number: $0, nodeID: "n\($0)", address: "n\($0):1", instance: InstanceID(high: 1, low: UInt64($0)))
    }

    let store: ChunkStore
    var archiver: Archiver
    var state = StateMachine()
    var files = Files()
    var now = Instant.zero
    var stateLimit: UInt64 = .max
    /// The response of the other members; `nil` is a lost one.
    var respond: (ChunkRequest) -> ChunkResponse? = { if case .hold = $0 { .held } else { .missing } }
    /// Ordinary writes fail, as when the disk has only the log's reserve left.
    var isDiskFull = false
    /// The size of all files above which rewrites fail too.
    var rewriteLimit = UInt64.max
    /// The position of the operation at which the next disk job stalls.
    var stallPosition: Int?
    /// While true, disk jobs and proposals wait.
    var isDiskPaused = false
    var isLogPaused = false
    /// The entries that precede each batch in the log.
    var concurrent: [Operation] = []
    private(set) var answers: [ClientRequest.ID: Answer] = [:]
    private(set) var replies: [ChunkResponse] = []
    private(set) var writtenBytes = 0
    private(set) var performed: [DiskOperation] = []
    private var waiting: [ChunkOutput] = []
    private var proposal: Operation?
    private var nextRequest: ClientRequest.ID = 0

    init(
        voters: Int = 1, format: DiskFormat = .newest,
        _ change: (inout ContentsSettings, inout ArchiveSettings) -> Void = { _, _ in }
    ) {
        var contents = ContentsSettings()
        var archive = ArchiveSettings()
        archive.limits.packBytes = 64 << 10
        archive.limits.batchBytes = 256 << 10
        change(&contents, &archive)
        let settings = ChunkSettings(
            contents: contents, archive: archive, heartbeatMilliseconds: 100, retryMilliseconds: 20,
            stallRetryMilliseconds: 1000, packScanMilliseconds: 1000)
        store = ChunkStore(
            ChunkLedger(), identity: Identity(nodeID: "n1", instance: InstanceID(high: 1, low: 1)), settings: settings)
        archiver = Archiver(store: store)
        state.configuration = Configuration(
            clusterID: store.identity.instance, members: Array(Self.members.prefix(voters)))
        apply(.upgrade(to: format))
        lead(term: 1)
    }

    static func digest(_ bytes: [UInt8]) -> ContentDigest {
        let hash = StateHash.sessionEntry(bytes[...], index: 0)
        var writer = ByteWriter()
        writer.append(hash.high, hash.low, 0, 0)
        guard let digest = ContentDigest(bytes: writer.bytes) else { preconditionFailure("four words are 32 bytes") }
        return digest
    }

    private var view: ClusterView {
        ClusterView(
            now: now, state: SharedState(state), configuration: state.configuration, leader: store.identity.instance,
            hasCaughtUp: true, isLagging: false, isStopping: false, isRemoved: false, contentsObstacle: nil)
    }

    func has(_ bytes: [UInt8]) -> Bool { files.contents[ChunkFile.path(of: Self.digest(bytes))] == bytes }

    /// A term of 0 ends the leadership, and drops the entry that is being logged.
    func lead(term: Term) {
        proposal = nil
        archiver.follow(term: term, lastLogIndex: state.lastApplied, now: now)
    }

    @discardableResult
    func apply(_ operation: Operation) -> Outcome? {
        let payload = Command.payload(
            timestamp: 1 + now.milliseconds(since: .zero), commandBytes: Command(operation).encode())
        let outcome = state.apply(LogEntry(term: 1, index: state.lastApplied + 1, kind: .command, payload: payload))
        if case .contents(let change) = outcome {
            store.apply(change, in: state)
            archiver.apply(change)
        }
        return outcome
    }

    @discardableResult
    func submit(_ request: ContentsRequest) -> ClientRequest.ID {
        nextRequest += 1
        store.step(.client(request, nextRequest), view: view)
        return nextRequest
    }

    func receive(_ request: ChunkRequest) {
        let sender = Identity(nodeID: "n2", instance: InstanceID(high: 1, low: 2))
        let header = PeerHeader(clusterID: .none, sender: sender, recipient: store.identity.instance, term: 1)
        store.step(.request(request, from: header, token: 0), view: view)
    }

    /// Submits a request, and runs until it has an answer.
    @discardableResult
    func call(_ request: ContentsRequest) throws -> Answer {
        let id = submit(request)
        try run { self.answers[id] != nil }
        return try #require(answers[id])
    }

    func run(until isDone: () -> Bool, sourceLocation: SourceLocation = #_sourceLocation) throws {
        for _ in 0..<20_000 where !isDone() { turn() }
        try #require(isDone(), sourceLocation: sourceLocation)
    }

    func run(seconds: UInt64) { run(milliseconds: 1000 * seconds) }

    func run(milliseconds: UInt64) {
        let end = now.advanced(byMilliseconds: milliseconds)
        while now < end { turn(notAfter: end) }
    }

    /// Executes the outputs of the last turn, and moves on to the next deadline.
    func turn(notAfter end: Instant = .never) {
        if !isLogPaused, let operation = proposal.take() {
            for other in concurrent { apply(other) }
            apply(operation)
        }
        let outputs = waiting + store.takeOutputs()
        waiting = []
        for output in outputs { execute(output) }
        if outputs.count == waiting.count, proposal == nil, !archiver.isDue(now: now, contentBytes: state.contentBytes)
        {
            now = max(now, min(store.deadline, archiver.deadline, end, now.advanced(byMilliseconds: 1000)))
        }
        now = now.advanced(byMilliseconds: 1)
        if now >= store.deadline { store.step(.tick, view: view) }
        if archiver.isDue(now: now, contentBytes: state.contentBytes) { stepArchiver() }
        waiting += store.takeOutputs()
        #expect(store.brokenInvariant() == nil)
    }

    private func stepArchiver() {
        let wallClock = 1 + now.milliseconds(since: .zero)
        archiver.step(
            view: view,
            leadership: Leadership(
                unreachable: [], isFencingUploads: false, stateLimit: stateLimit, wallClock: wallClock))
        for case .propose(let operation) in archiver.takeOutputs() {
            proposal = operation
            archiver.proposed(at: state.lastApplied + UInt64(1 + concurrent.count), now: now)
        }
    }

    private func execute(_ output: ChunkOutput) {
        switch output {
        case .send(let request, _, let id): store.step(.response(respond(request), id: id), view: view)
        case .reply(let response, _, _): replies.append(response)
        case .job(let job, let id):
            store.step(.jobDone(job.perform(in: files, digest: Self.digest), id: id), view: view)
        case .disk where isDiskPaused: waiting.append(output)
        case .disk(let operations, let usesReserve): write(operations, usesReserve: usesReserve)
        case .write(let operation, _, let id):
            let outcome = apply(operation)
            store.writeEnded(of: id)
            if case .contents(.notHeld(let sweep)) = outcome {
                return store.retryUpload(of: id, under: sweep, now: now)
            }
            answers[id] = outcome.map(Answer.outcome)
        case .maintain(let operation): apply(operation)
        case .answer(let answer, let id): #expect(answers.updateValue(answer, forKey: id) == nil)
        case .retryQuery, .report: break
        }
    }

    private func write(_ operations: [DiskOperation], usesReserve: Bool) {
        let stall = stallPosition.take()
        for (position, operation) in operations.enumerated() {
            guard position != stall else {
                return store.step(.diskStalled(operations, completed: position, reason: "I/O error"), view: view)
            }
            if case .write(_, _, let bytes) = operation {
                guard usesReserve ? store.status.size <= rewriteLimit : !isDiskFull else {
                    return store.step(.diskStalled(operations, completed: position, reason: "disk full"), view: view)
                }
                writtenBytes += bytes.count
            }
            files.perform(operation)
            performed.append(operation)
        }
        store.step(.diskCompleted, view: view)
    }
}
