import API
import Bytes
import Etcd
import ReplicaTypes
import StateMachine

// The service Lease.
extension EtcdServer {
    func grant(_ request: LeaseGrantRequest, _ call: EtcdCall) throws(EtcdError) {
        guard request.ttl <= EtcdLease.seconds.upperBound else { throw .leaseTooLong }
        var request = request
        request.ttl = max(request.ttl, EtcdLease.seconds.lowerBound)
        if request.id == 0 { request.id = randomLeaseID() }
        write(.grant(request), for: call) { result in
            call.reply(LeaseResponse.with { ($0.id, $0.ttl) = (request.id, request.ttl) }, revision: result.revision)
        }
    }

    func randomLeaseID() -> Int64 { environment.random(in: 1 << 60 ... .max) }

    func revoke(_ request: LeaseRequest, _ call: EtcdCall) {
        let revoke = {
            self.write(.revoke(request), for: call) { call.reply(HeaderResponse(), revision: $0.revision) }
        }
        guard !call.caller.rules.isAdministrator else { return revoke() }
        readBarrier(for: call) { [self] () throws(EtcdError) in
            try keys(of: request, for: call, toWrite: true)
            revoke()
        }
    }

    func keepAlive(_ request: LeaseRequest, _ call: EtcdCall) throws(EtcdError) {
        if !call.caller.rules.isAdministrator {
            try permit(call, call.caller.requireEtcdLeases)
            try keys(of: request, for: call, toWrite: true)
        }
        let renewals: LeaseRenewals = call.renewals ?? LeaseRenewals(of: call)
        call.renewals = renewals
        renewals.add(request.id)
    }

    func timeToLive(_ request: LeaseRequest, _ call: EtcdCall) {
        readBarrier(for: call) { [self] () throws(EtcdError) in
            var response = LeaseResponse.with { ($0.id, $0.ttl) = (request.id, -1) }
            guard let lease = replica.stateMachine.lease(EtcdLease.name(request.id)) else {
                return call.reply(response)
            }
            response.grantedTTL = Int64(lease.milliseconds / 1000)
            if request.keys { response.keys = try keys(of: request, for: call, toWrite: false) }
            ask(.read(.leaseTime(lease.token), .linearizable), for: call, by: call.caller) { answer in
                if case .leaseTime(let left) = answer { response.ttl = Int64(min(left, lease.milliseconds - 1) / 1000) }
                call.reply(response, byteCount: response.keys.byteCount)
            }
        }
    }

    func leases(_: EmptyRequest, _ call: EtcdCall) throws(EtcdError) {
        try permit(call) { try call.caller.require(KeyRange(prefix: []), toWrite: false) }
        readBarrier(for: call) { self.listLeases(for: call) }
    }

    private func listLeases(for call: EtcdCall) {
        let state: StateMachine = replica.stateMachine
        // Sorting a lease takes about as long as encoding this many bytes.
        let byteCount: Int = 64 * state.leaseCount
        guard call.makeRoom(for: byteCount, orRetry: { self.listLeases(for: call) }) else { return }
        let header: ResponseHeader = header(revision: nil)
        call.send(byteCount: byteCount, then: { call.finish() }) { encoding in
            let response: LeaseLeasesResponse = .with {
                $0.header = header
                $0.leases = state.etcdLeases.map { id in .with { $0.id = id } }
            }
            return [encoding.encodeInPieces(response)]
        }
    }

    /// The keys that end with a lease.
    /// - Throws: unless the caller may read, or write, each of them.
    @discardableResult
    private func keys(of lease: LeaseRequest, for call: EtcdCall, toWrite isWrite: Bool) throws(EtcdError) -> [[UInt8]]
    {
        let keys = replica.stateMachine.keyspace.keys(ofLease: lease.id)
        try permit(call) { for key in keys { try call.caller.require(KeyRange(key), toWrite: isWrite) } }
        return keys
    }
}
