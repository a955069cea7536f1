import API
import Bytes
import Etcd
import ReplicaTypes
import StateMachine

/// The keep-alives of one stream. Those that arrive while a round is in flight share the next one.
final class LeaseRenewals {
    /// The most leases of one round. The stream is not read while this many wait.
    private static let maximumCount: Int = 1000

    /// Weak, since a round may outlast the call.
    private weak var call: EtcdCall?
    private var waiting: [Int64] = []
    /// True while a round is planned or in flight.
    private var isBusy: Bool = false

    init(of call: EtcdCall) { self.call = call }

    var isIdle: Bool { !isBusy }

    /// Queues a renewal, and lets the call continue unless the queue is full.
    func add(_ id: Int64) {
        waiting.append(id)
        if !isBusy {
            isBusy = true
            call?.server.environment.defer(beginRound)
        }
        if waiting.count < LeaseRenewals.maximumCount { call?.handled() }
    }

    private func beginRound() {
        guard let call, call.isOpen else { return }
        let ids: [Int64] = waiting
        waiting = []
        isBusy = !ids.isEmpty
        if isBusy { renew(ids, call, isCurrent: false) }
        if ids.count == LeaseRenewals.maximumCount { call.handled() } else if !isBusy { call.becameWritable() }
    }

    /// A lease that is unknown here may have been granted a moment ago. Only after a read barrier is it reported as
    /// expired, by a TTL of 0.
    private func renew(_ ids: [Int64], _ call: EtcdCall, isCurrent: Bool) {
        let server: EtcdServer = call.server
        let state: StateMachine = server.replica.stateMachine
        let claims: [LeaseClaim?] = ids.map(EtcdLease.name).map { name in
            state.lease(name).map { LeaseClaim(name: name, token: $0.token) }
        }
        let finish: ([UInt64?]) -> Void = { [self] renewed in
            var rest: ArraySlice<UInt64?> = renewed[...]
            let times: [UInt64?] = claims.map { $0 == nil ? nil : rest.removeFirst() }
            guard isCurrent || !times.contains(nil) else {
                return server.readBarrier(for: call) { self.renew(ids, call, isCurrent: true) }
            }
            for (id, milliseconds) in zip(ids, times) {
                call.send(
                    LeaseResponse.with {
                        $0.id = id
                        $0.ttl = Int64((milliseconds ?? 0) / 1000)
                    })
            }
            server.environment.defer(beginRound)
        }
        let known: [LeaseClaim] = claims.compactMap(\.self)
        guard !known.isEmpty else { return finish([]) }
        server.ask(.read(.renew(known), .linearizable), for: call, by: .nodeOperator) {
            if case .renewed(let times) = $0 { finish(times) }
        }
    }
}
