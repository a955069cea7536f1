import Bytes
import Etcd
import HTTP
import StateMachine

/// Executes a read on the workers, a slice at a time. Reads take turns, and stop when their call has ended.
final class LongRead {
    /// Holds the read. Only the worker that has its current slice touches it.
    private final class State: @unchecked Sendable {
        var read: KeyspaceRead?

        init(_ read: KeyspaceRead) { self.read = read }
    }

    /// The most reads of clients at a node. Those of locks and elections keep next to nothing, and are not counted.
    private static let maximumCount: Int = 4096
    /// The cost of a slice, and the cost from which on a single step goes to the worker for long jobs.
    private static let sliceCost: Int = 100_000
    private static let longCost: Int = 400_000
    /// The part of its response that a read keeps between slices without a permit, in bytes.
    private static let keptBytes: Int = 256 << 10

    private let server: EtcdServer
    private let state: State
    private let isWanted: () -> Bool
    private let measured: ((Int) -> Void)?

    /// - Parameters:
    ///   - measured: if given, a large response is only measured, unless the call has a permit for it.
    ///   - outlivesCall: true to continue after the call has ended.
    init(
        _ operation: RequestOp, in keyspace: Keyspace, for call: EtcdCall, measured: ((Int) -> Void)? = nil,
        outlivesCall: Bool = false
    ) {
        let kept: Int = measured == nil ? .max : max(2 * (call.permit?.byteCount ?? 0), LongRead.keptBytes)
        server = call.server
        state = State(KeyspaceRead(operation, in: keyspace, keptBytes: kept))
        isWanted = { outlivesCall || call.isOpen }
        self.measured = measured
        if measured != nil { server.longReadCount += 1 }
    }

    deinit { if measured != nil { server.longReadCount -= 1 } }

    /// - Throws: if the node has too many long reads.
    static func checkLimit(of server: EtcdServer) throws(EtcdError) {
        guard server.longReadCount >= maximumCount else { return }
        throw EtcdError(
            .resourceExhausted, "\(maximumCount) long reads are running on this node, which is the limit; retry later")
    }

    func start(then completion: @escaping (EtcdResult) -> Void) { advance(nextCost: 0, completion) }

    private func advance(nextCost: Int, _ completion: @escaping (EtcdResult) -> Void) {
        let budget: Int = max(nextCost, LongRead.sliceCost)
        server.environment.offload(nextCost < LongRead.longCost ? .short : .long, while: isWanted) { [state] in
            let progress: KeyspaceRead.Progress? = state.read?.advance(budget: budget)
            // The keyspace may be the last reference to much memory, which is freed here.
            if case .suspended = progress {} else { state.read = nil }
            return progress
        } then: { [self] progress in
            switch progress {
            case .suspended(let cost): advance(nextCost: cost, completion)
            case .finished(let result): completion(result)
            case .measured(let byteCount): measured?(byteCount)
            case nil: invariantFailure("a read continued after its end")
            }
        }
    }
}
