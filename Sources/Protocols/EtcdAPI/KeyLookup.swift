import API
import Etcd
import ReplicaTypes

/// A gRPC range that reads the present version of one key, without options.
///
/// This most frequent read bypasses ``KeyOperation``, whose request and result take three allocations.
final class KeyLookup {
    private let key: [UInt8]
    private let consistency: Consistency
    private let call: EtcdCall

    /// `nil` for any other range, and for an invalid one.
    init?(_ request: RangeRequest, for call: EtcdCall) {
        guard call.encoding == .protobuf, request.keys.isSingle, request.revision <= 0, !request.keysOnly,
            !request.countOnly, !request.isFiltered, !request.key.isEmpty,
            request.key.count <= call.server.maximumRequestBytes
        else { return nil }
        key = request.key
        consistency = request.serializable ? .stale : .linearizable
        self.call = call
    }

    func start() {
        call.server.replica.ask(.read(.etcdKey(key), consistency), by: call.caller) { [self] answer in
            call.attempt { () throws(EtcdError) in try receive(answer) }
        }
    }

    private func receive(_ answer: Answer) throws(EtcdError) {
        switch answer {
        case .etcdKey(let found, let revision):
            let byteCount: Int = EtcdResult.overhead + (found?.byteCount ?? 0)
            // A read that has to wait for memory is executed again.
            guard call.makeRoom(for: byteCount, orRetry: start) else { return call.server.track(call) }
            call.reply(KeyResponse(found), byteCount: byteCount, revision: revision)
        case .failed(let failure): try call.server.retry(call, after: failure, start)
        default: throw EtcdError(answer, call.server.standing)
        }
    }
}
