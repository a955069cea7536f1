import Bytes
import Etcd
import Raft
import Testing

@testable import StateMachine

extension StateMachine {
    @discardableResult
    mutating func run(_ operation: Operation, key: [UInt8]? = nil, request: RequestID? = nil) -> Outcome? {
        let command = Command(
            operation, requestID: request, completedBelow: 0,
            idempotencyKey: key.map { IdempotencyKey(scope: $0, fingerprint: 1) })
        return applyNext(command, at: 1000 + lastApplied)
    }

    /// Applies `command` as the next entry, with the leader's clock at `time`.
    mutating func applyNext(_ command: Command, at time: UInt64, term: Term = 1) -> Outcome? {
        let payload = Command.payload(timestamp: time, commandBytes: command.encode())
        return apply(LogEntry(term: term, index: lastApplied + 1, kind: .command, payload: payload))
    }

    var encodedSnapshot: [UInt8] {
        var encoder = SnapshotEncoder(self)
        var bytes: [UInt8] = []
        while let frame = encoder.next() { bytes += frame }
        return bytes
    }
}

struct PurgeTests {
    private var state = StateMachine()
    private let secret = Array("the secret".utf8)
    private var put: Operation { .put(key: secret, value: secret, condition: .none) }
    private var delete: Operation { .delete(key: secret, condition: .none) }
    private var hasSecret: Bool { BytePattern(secret).isIn(state.encodedSnapshot[...]) }

    init() { state.run(.upgrade(to: .v8)) }

    private mutating func runPurge() throws {
        state.run(.purge(.run(mark: state.purges.mark.index, includesHistory: false)))
        state = try state.restored()
    }

    private mutating func purge() throws {
        state.run(.purge(.request))
        try runPurge()
    }

    @Test mutating func theNewestRemovedDisksSurviveASnapshot() throws {
        state.run(.upgrade(to: .v9))
        let disks = (0...RemovedDisks.maximumCount).map {
            Identity(nodeID: "n\($0)", instance: InstanceID(high: 1, low: UInt64($0)))
        }
        for disk in disks + [disks[9]] { state.run(.purge(.noteRemoval(disk))) }
        let kept = try state.restored().removedDisks.outside(.none).map(\.identity)
        #expect(kept == disks.dropFirst().filter { $0 != disks[9] } + [disks[9]])
    }

    @Test(
        "A purge empties all histories, the newest revision included, and keeps etcd's revision",
        arguments: [false, true])
    mutating func histories(countsRevisions: Bool) throws {
        if countsRevisions { state.run(.etcd(.beginCounting)) }
        for operation in [put, delete, .session(SessionCommand(secret, .write(SessionWrite())))] {
            state.run(operation)
        }
        state.run(.deleteSessions(prefix: secret))
        let revision = state.etcdRevision
        for _ in 0..<2 { try runPurge() }
        #expect(state.history.keys.count == 2 && state.history.resources.count == 2 && hasSecret)
        try purge()
        #expect(!hasSecret && state.etcdRevision == revision)
        guard case .etcd(let result) = state.run(.etcd(.compaction(.with { $0.revision = revision }))) else {
            throw ByteReader.Failure.truncated
        }
        #expect(result.error == nil)
    }

    @Test("Retries are recognized after their names and outcomes were erased")
    mutating func retries() throws {
        let get = Operation.transaction(Transaction(compare: [], then: [.get(key: secret)], otherwise: []))
        let request = RequestID(instance: RandomID(high: 1, low: 1), boot: 1, sequence: 1)
        let written = state.run(put, key: secret)
        state.run(get, key: [0x61], request: request)
        state.run(delete)
        for _ in 0..<2 {
            try purge()
            #expect(state.run(put, key: secret) == written && state.run(get, key: [0x61]) == .erased)
            #expect(state.run(get, request: request) == .superseded && !hasSecret)
        }
    }

    @Test("Leases lose the names of deleted keys, and keep the others")
    mutating func leases() throws {
        state.run(.lease(.grant(name: [0x6C], owner: [0x6F], value: [], milliseconds: 1000)))
        let claim = LeaseClaim(name: [0x6C], token: state.lastApplied)
        for (key, expiry): (UInt8, KeyExpiry) in [(0x61, .with(claim)), (0x62, .after(milliseconds: 1000))] {
            state.run(.expiring(expiry, put))
            state.run(.expiring(expiry, .put(key: [key], value: [], condition: .none)))
        }
        state.run(delete)
        try purge()
        #expect(!hasSecret && state.leaseCount == 2 && state.lease(claim.name)?.keyCount == 1)
    }

    @Test("A request during a pending purge gets its own, and a stale mark is ignored")
    mutating func overlapping() throws {
        for operation in [put, .purge(.request), delete, .purge(.request)] { state.run(operation) }
        let mark = state.purges.mark.index
        for _ in 0..<2 { state.run(.purge(.run(mark: mark, includesHistory: true))) }
        #expect(state.history.keys.count == 1 && state.purges.isRequested)
        try runPurge()
        #expect(!hasSecret && !state.purges.isRequested)
    }
}
