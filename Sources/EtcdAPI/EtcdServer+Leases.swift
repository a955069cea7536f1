import API
import Etcd
import Replica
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
            try permit(call.caller.requireEtcdLeases)
            try keys(of: request, for: call, toWrite: true)
        }
        renew(request.id, call, isCurrent: false)
    }

    /// A lease that is not known here may have been granted a moment ago: only after a look at the present is it called gone, by a time of 0.
    private func renew(_ id: Int64, _ call: EtcdCall, isCurrent: Bool) {
        let answer = { [self] (milliseconds: UInt64?) in
            guard milliseconds != nil || isCurrent else {
                return readBarrier(for: call) { self.renew(id, call, isCurrent: true) }
            }
            call.send(LeaseResponse.with { ($0.id, $0.ttl) = (id, Int64((milliseconds ?? 0) / 1000)) })
            call.handled()
        }
        let name = EtcdLease.name(id)
        guard let lease = replica.stateMachine.lease(name) else { return answer(nil) }
        ask(.read(.renew([LeaseClaim(name: name, token: lease.token)]), .linearizable), for: call, by: .nodeOperator) {
            if case .renewed(let times) = $0 { answer(times[0]) }
        }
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
                call.reply(response)
            }
        }
    }

    func leases(_: EmptyRequest, _ call: EtcdCall) throws(EtcdError) {
        try permit { try call.caller.require(KeyRange(prefix: []), toWrite: false) }
        readBarrier(for: call) { [self] in
            call.reply(
                LeaseLeasesResponse.with {
                    $0.leases = replica.stateMachine.etcdLeases.map { id in .with { $0.id = id } }
                })
        }
    }

    /// The keys that end with a lease.
    /// - Throws: unless the caller may read, or write, each of them.
    @discardableResult
    private func keys(of lease: LeaseRequest, for call: EtcdCall, toWrite isWrite: Bool) throws(EtcdError) -> [[UInt8]]
    {
        let keys = replica.stateMachine.keyspace.keys(ofLease: lease.id)
        try permit { for key in keys { try call.caller.require(KeyRange(key), toWrite: isWrite) } }
        return keys
    }
}
