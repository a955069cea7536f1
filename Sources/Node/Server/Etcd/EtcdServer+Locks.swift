import API
import Etcd
import Reactor
import Replica
import StateMachine

// The services Lock and Election, with the keys that etcd's clients use themselves: each contender puts NAME/LEASE under its lease, and the
// one whose key is the oldest has won.
extension EtcdServer {
    func lock(_ request: CampaignRequest, _ call: EtcdCall) throws(EtcdError) {
        try contend(request, call) { own in call.reply(LockResponse.with { $0.key = own.key }) }
    }

    func unlock(_ request: UnlockRequest, _ call: EtcdCall) throws(EtcdError) {
        try perform(.delete(request.key), for: call) { call.reply(HeaderResponse(), revision: $0.revision) }
    }

    func campaign(_ request: CampaignRequest, _ call: EtcdCall) throws(EtcdError) {
        try contend(request, call) { own in call.reply(CampaignResponse.with { $0.leader = own }) }
    }

    func proclaim(_ request: ProclaimRequest, _ call: EtcdCall) throws(EtcdError) {
        guard let own = request.leader else { throw .missingLeaderKey }
        try perform(own.whileHeld(own.put(request.value)), for: call) { (result) throws(EtcdError) in
            guard result.response?.txn?.succeeded == true else { throw .notElected }
            call.reply(HeaderResponse(), revision: result.revision)
        }
    }

    func resign(_ request: ProclaimRequest, _ call: EtcdCall) throws(EtcdError) {
        guard let own = request.leader else { throw .missingLeaderKey }
        try perform(own.whileHeld(.delete(own.key)), for: call) { call.reply(HeaderResponse(), revision: $0.revision) }
    }

    func leader(_ request: CampaignRequest, _ call: EtcdCall) throws(EtcdError) {
        try perform(.contenders(for: request.name), for: call) { (result) throws(EtcdError) in
            guard let first = result.response?.range?.kvs.first else { throw .nobodyElected }
            call.reply(LeaderResponse.with { $0.kv = first }, revision: result.revision)
        }
    }

    func observe(_ request: CampaignRequest, _ call: EtcdCall) {
        countRevisions(for: call) { () throws(EtcdError) in try self.tellLeader(of: request.name, call, unless: nil) }
    }

    /// - Parameter revision: 0 for the present. Each change is read at its own, so that an observer misses no proclamation.
    private func tellLeader(of name: [UInt8], at revision: Int64 = 0, _ call: EtcdCall, unless told: KeyValue?)
        throws(EtcdError)
    {
        var contenders = RequestOp.contenders(for: name)
        contenders.range?.revision = revision
        contenders.range?.serializable = revision != 0
        try perform(contenders, for: call) { [self] result in
            let revision = revision == 0 ? result.revision : revision
            let first = result.response?.range?.kvs.first
            if let first, first != told { call.send(LeaderResponse.with { $0.kv = first }, revision: revision) }
            awaitChange(of: [first.map { KeyRange($0.key) } ?? .contenders(for: name)], after: revision, call) {
                (changed) throws(EtcdError) in
                try self.tellLeader(of: name, at: changed, call, unless: first)
            }
        }
    }

    // MARK: Waiting

    /// Puts the caller's key, and waits until it is the oldest. A call that ends before takes its key away.
    private func contend(_ request: CampaignRequest, _ call: EtcdCall, won: @escaping (LeaderKey) -> Void)
        throws(EtcdError)
    {
        guard request.lease != 0 else {
            // As in etcd, it lasts a minute then.
            var leased = request
            leased.lease = Int64.random(in: 1 << 60 ... .max)
            return write(.with { $0.grant = .with { ($0.id, $0.ttl) = (leased.lease, 60) } }, for: call) {
                (_) throws(EtcdError) in
                try self.contend(leased, call, won: won)
            }
        }
        var own = LeaderKey.with {
            ($0.name, $0.key, $0.lease) = (
                request.name, request.name + "/\(String(request.lease, radix: 16))".utf8, request.lease
            )
        }
        let (put, caller) = (own.put(request.value), call.caller)
        try permit { try caller.require(.contenders(for: request.name), toWrite: true) }
        // Only as this call has put it: a repeated one may have the lock by then.
        var unchanged = Compare.with { ($0.key, $0.target, $0.version) = (own.key, .version, 1) }
        try perform(put, for: call) { [self] (result) throws(EtcdError) in
            own.rev = result.response?.put?.prevKV?.createRevision ?? result.revision
            (unchanged.target, unchanged.modRevision) = (.mod, result.revision)
            try awaitTurn(of: own, call) {
                call.onEnd = nil
                won(own)
            }
        }
        call.onEnd = { [replica] in
            replica.ask(.write(.etcd(.with { $0.operation = .delete(own.key).only(if: unchanged) })), by: caller) { _ in
            }
        }
    }

    private func awaitTurn(of own: LeaderKey, _ call: EtcdCall, then step: @escaping () -> Void) throws(EtcdError) {
        try perform(.contenders(for: own.name, downFrom: own.rev), for: call) { [self] (result) throws(EtcdError) in
            let line = result.response?.range?.kvs ?? []
            guard line.first?.key == own.key else { throw .sessionExpired }
            guard line.count > 1 else { return step() }
            awaitChange(of: line.map { KeyRange($0.key) }, after: result.revision, call) { (_) throws(EtcdError) in
                try self.awaitTurn(of: own, call, then: step)
            }
        }
    }

    /// - Parameter step: gets the revision of the change; 0 if that is not kept any more.
    private func awaitChange(
        of ranges: [KeyRange], after revision: Int64, _ call: EtcdCall,
        then step: @escaping (Int64) throws(EtcdError) -> Void
    ) {
        guard call.isOpen else { return }
        let stream = openWatches(of: call) { [self] response in
            guard !response.created else { return response.canceled ? call.finish(.tooManyRequests) : () }
            if let stream = call.watches.take() { hub.close(stream) }
            let changed = response.events.first?.kv?.modRevision ?? 0
            loop.defer { call.attempt { () throws(EtcdError) in try step(changed) } }
        }
        for range in ranges where call.watches === stream {
            hub.create(.with { ($0.keys, $0.startRevision) = (range, revision + 1) }, on: stream)
        }
    }
}

extension KeyRange {
    fileprivate static func contenders(for name: [UInt8]) -> KeyRange { KeyRange(prefix: name + "/".utf8) }
}

extension RequestOp {
    fileprivate static func delete(_ key: [UInt8]) -> RequestOp { .with { $0.deleteRange = .with { $0.key = key } } }

    fileprivate func only(if compare: Compare) -> RequestOp {
        .with { $0.txn = .with { ($0.compare, $0.success) = ([compare], [self]) } }
    }

    /// Reads the oldest key; or the one created at that revision, and the one before it.
    fileprivate static func contenders(for name: [UInt8], downFrom revision: Int64? = nil) -> RequestOp {
        var range = RangeRequest.with { ($0.keys, $0.sortTarget, $0.limit) = (.contenders(for: name), .create, 1) }
        range.sortOrder = .ascend
        if let revision { (range.sortOrder, range.maxCreateRevision, range.limit) = (.descend, revision, 2) }
        return .with { $0.range = range }
    }
}

extension LeaderKey {
    fileprivate func put(_ value: [UInt8]) -> RequestOp {
        .with { $0.put = .with { ($0.key, $0.value, $0.lease, $0.prevKV) = (key, value, lease, true) } }
    }

    fileprivate func whileHeld(_ operation: RequestOp) -> RequestOp {
        operation.only(if: .with { ($0.key, $0.target, $0.createRevision) = (key, .create, rev) })
    }
}
