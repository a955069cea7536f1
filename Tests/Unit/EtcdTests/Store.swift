import Etcd
import Raft
import Testing

@testable import StateMachine

func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

/// A state machine behind a log.
final class Store {
    var state = StateMachine()

    func entry(_ operation: Operation) -> LogEntry {
        let payload = Command.payload(timestamp: 1, commandBytes: Command(operation).encode())
        return LogEntry(term: 1, index: state.lastApplied + 1, kind: .command, payload: payload)
    }

    @discardableResult
    func apply(_ operation: Operation) -> Outcome? { state.apply(entry(operation)) }

    func configure(_ instances: [InstanceID]) {
        let members = instances.map {
            Member(number: Member.Number($0.low), nodeID: "n\($0.low)", address: "h:\($0.low)", instance: $0)
        }
        let payload = ConfigurationCodec.encode(Configuration(clusterID: ClusterID(high: 1, low: 1), members: members))
        state.apply(LogEntry(term: 1, index: state.lastApplied + 1, kind: .configuration, payload: payload))
    }

    @discardableResult
    func command(_ command: EtcdCommand) -> EtcdResult {
        guard case .etcd(let result) = apply(.etcd(command)) else { preconditionFailure("no outcome of etcd") }
        return result
    }

    @discardableResult
    func write(_ operation: RequestOp) -> EtcdResult { command(.operation(operation)) }

    @discardableResult
    func compact(_ revision: Int64) -> EtcdError? { command(.compaction(.with { $0.revision = revision })).error }

    func grant(_ id: Int64) { #expect(command(.grant(.with { ($0.id, $0.ttl) = (id, 5) })).error == nil) }

    /// All keys at a revision, or the error.
    func listing(at revision: Int64 = 0) -> String {
        let result = state.keyspace.read(.all(at: revision))
        return result.error?.message ?? (result.response?.range?.kvs ?? []).map(\.text).joined(separator: " ")
    }

    func forgetThePast() {
        let keys = state.keys.map
        state.history.revisions.trim(toBytes: 0, keys: keys)
        _ = state.releaseHistory(before: .max)
    }

    func reload() throws {
        var (encoder, decoder) = (SnapshotEncoder(state), SnapshotDecoder())
        while let frame = encoder.next() { try decoder.add(frame[...]) }
        state = try decoder.finish().0
    }
}

extension KeyValue {
    /// `key=value@revision`
    var text: String { String(decoding: key + bytes("=") + value, as: UTF8.self) + "@\(modRevision)" }
}

extension RequestOp {
    static func set(_ key: String, _ value: String = "", lease: Int64 = 0) -> RequestOp {
        .put(.with { ($0.key, $0.value, $0.lease) = (bytes(key), bytes(value), lease) })
    }

    static func remove(_ prefix: String) -> RequestOp {
        .deleteRange(.with { $0.keys = KeyRange(prefix: bytes(prefix)) })
    }

    static func all(at revision: Int64 = 0) -> RequestOp {
        .range(.with { ($0.keys, $0.revision) = (KeyRange([0], [0]), revision) })
    }

    static func together(_ steps: [RequestOp], if compare: [Compare] = []) -> RequestOp {
        .txn(.with { ($0.compare, $0.success) = (compare, steps) })
    }
}
