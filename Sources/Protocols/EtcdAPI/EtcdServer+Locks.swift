import API
import Etcd
import StateMachine

// The services Lock and Election, with the keys that etcd's clients use themselves: each contender puts NAME/LEASE under its lease, and the
// one whose key is the oldest has won.
extension EtcdServer {
    func lock(_ request: CampaignRequest, _ call: EtcdCall) throws(EtcdError) {
        try contend(request, value: nil, call) { own in call.reply(LockResponse.with { $0.key = own.key }) }
    }

    func unlock(_ request: UnlockRequest, _ call: EtcdCall) throws(EtcdError) {
        try perform(.delete(request.key), for: call) { call.reply(HeaderResponse(), revision: $0.revision) }
    }

    func campaign(_ request: CampaignRequest, _ call: EtcdCall) throws(EtcdError) {
        try contend(request, value: request.value, call) { own in call.reply(CampaignResponse.with { $0.leader = own })
        }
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
        try perform(.oldestContender(for: request.name), for: call) { (result) throws(EtcdError) in
            guard let first = result.response?.range?.kvs.first else { throw .nobodyElected }
            call.reply(LeaderResponse.with { $0.kv = first }, byteCount: first.byteCount, revision: result.revision)
        }
    }

    func observe(_ request: CampaignRequest, _ call: EtcdCall) {
        countRevisions(for: call) { () throws(EtcdError) in try self.tellLeader(of: request.name, call, unless: nil) }
    }

    /// - Parameter revision: 0 for the present. Each change is read at its own, so that an observer misses no proclamation.
    private func tellLeader(of name: [UInt8], at revision: Int64 = 0, _ call: EtcdCall, unless told: KeyValue?)
        throws(EtcdError)
    {
        try perform(.oldestContender(for: name, at: revision), for: call) { [self] result in
            let revision = revision == 0 ? result.revision : revision
            let first = result.response?.range?.kvs.first
            let proceed: () -> Void = { [self] in
                awaitChange(of: [first.map { KeyRange($0.key) } ?? .contenders(for: name)], after: revision, call) {
                    (changed) throws(EtcdError) in
                    try self.tellLeader(of: name, at: changed, call, unless: first)
                }
            }
            guard let first, first != told else { return proceed() }
            tell(LeaderResponse.with { $0.kv = first }, at: revision, call, then: proceed)
        }
    }

    private func tell(_ response: LeaderResponse, at revision: Int64, _ call: EtcdCall, then sent: @escaping () -> Void)
    {
        let byteCount: Int = response.kv?.byteCount ?? 0
        guard call.makeRoom(for: byteCount, orRetry: { self.tell(response, at: revision, call, then: sent) }) else {
            return
        }
        call.send([response], byteCount: byteCount, revision: revision, then: sent)
    }

    // MARK: Waiting

    /// Enqueues the caller's key, and waits until it is the oldest.
    /// - Parameter value: that of a campaign; `nil` for a lock.
    private func contend(
        _ request: CampaignRequest, value: [UInt8]?, _ call: EtcdCall, won: @escaping (LeaderKey) -> Void
    ) throws(EtcdError) {
        try permit(call) { try call.caller.require(.contenders(for: request.name), toWrite: true) }
        let contender = Contender(
            name: request.name, lease: request.lease == 0 ? randomLeaseID() : request.lease,
            createsLease: request.lease == 0, value: value)
        try validate(contender.key.put(value ?? []))
        ContenderDriver(contender, for: call, won: won).start()
    }

    /// - Parameter step: gets the revision of the change; 0 if that is not kept any more.
    func awaitChange(
        of ranges: [KeyRange], after revision: Int64, _ call: EtcdCall,
        then step: @escaping (Int64) throws(EtcdError) -> Void
    ) {
        guard call.isOpen else { return }
        let output: WatchListener = WatchListener(while: { call.isWritable }) { [self] response in
            guard !response.created else { return response.canceled ? call.finish(.tooManyRequests) : () }
            if let stream = call.watches.take() { hub.close(stream) }
            let changed = response.events.first?.kv?.modRevision ?? 0
            environment.defer { call.attempt { () throws(EtcdError) in try step(changed) } }
        }
        let stream: WatchStream = openWatches(of: call, to: output)
        for range in ranges where call.watches === stream {
            hub.create(.with { ($0.keys, $0.startRevision) = (range, revision + 1) }, on: stream)
        }
    }
}
