public import Etcd
import Raft

// etcd's API on the same keys and leases: docs/decisions/0030-one-keyspace-two-revisions.md.

extension StateMachine {
    /// The keys as etcd's clients see them.
    public var keyspace: Keyspace { Keyspace(keys: keys, revisions: history.revisions, revision: etcdRevision) }

    /// True from the first command of etcd's API on.
    @inline(__always)
    public var countsEtcdRevisions: Bool { history.revisions.isCounting }

    public var etcdRevision: Int64 {
        guard !history.revisions.isCounting else { return history.revisions.present }
        return max(1, Int64(clamping: history.keys.last?.revision ?? history.keys.floor - 1))
    }

    /// The alarms that were raised by hand.
    public var etcdAlarms: [AlarmMember] { alarms.all }

    /// The ids of etcd's leases, the oldest first.
    public var etcdLeases: [Int64] {
        var found: [(id: Int64?, token: UInt64)] = []
        forEachLease(from: [EtcdLease.prefix]) { name, lease in
            found.append((EtcdLease.id(name), lease.token))
            return true
        }
        return found.sorted { $0.token < $1.token }.compactMap(\.id)
    }

    /// The number of keys that end with a lease.
    public func keyCount(of name: [UInt8], _ lease: Lease) -> Int {
        EtcdLease.id(name).map(keys.count(ofLease:)) ?? lease.keyCount
    }

    mutating func perform(_ command: EtcdCommand) -> EtcdResult {
        if !history.revisions.isCounting { history.revisions = KeyRevisions(at: etcdRevision) }
        var result = EtcdResult()
        do throws(EtcdError) {
            guard alarms.all.isEmpty || !command.mayGrowState else { throw .noSpace }
            switch command {
            case .beginCounting: break
            case .operation(let operation):
                var plan = try plan(operation)
                result.response = plan.run(operation) { perform($0) }
            case .compaction(let compaction):
                guard compaction.revision > history.revisions.compacted else { throw .compacted }
                guard compaction.revision <= etcdRevision else { throw .futureRevision }
                history.revisions.compacted = compaction.revision
            case .grant(let request): try grant(request)
            case .revoke(let request):
                let name = EtcdLease.name(request.id)
                guard let lease = leases.get(name) else { throw .leaseNotFound }
                // discarded: it is held, so it ends
                _ = perform(LeaseCommand.release(LeaseClaim(name: name, token: lease.token)))
            case .alarm(let alarm): result.alarms = try alarms.perform(alarm)
            }
        } catch {
            result.error = error
        }
        result.revision = history.revisions.present
        return result
    }

    // MARK: Keys

    private func plan(_ operation: RequestOp) throws(EtcdError) -> TransactionPlan {
        try operation.validate(longestKey: Key.maximumCount)
        let keyspace = keyspace
        let work = keyspace.work(of: operation)
        guard work <= TransactionPlan.maximumWork else {
            throw .beyondLimit("may write, and looks at \(work) keys", TransactionPlan.maximumWork)
        }
        let plan = try TransactionPlan(operation, in: keyspace)
        for step in plan.steps { if let put = step.put { try check(put) } }
        try plan.checkSize(in: keyspace)
        return plan
    }

    private func check(_ put: PutRequest) throws(EtcdError) {
        if put.ignoreValue || put.ignoreLease, keys.get(put.key) == nil { throw .keyNotFound }
        guard put.lease != 0 else { return }
        guard leases.get(EtcdLease.name(put.lease)) != nil else { throw .leaseNotFound }
        guard keys.count(ofLease: put.lease) < EtcdLease.maximumKeys || keys.map.get(put.key)?.lease == put.lease else {
            throw EtcdError(
                .resourceExhausted,
                "\(EtcdLease.maximumKeys) keys end with this lease, which is the limit: grant another one")
        }
    }

    private mutating func perform(_ step: RequestOp) -> ResponseOp {
        switch step {
        case .range(let request): .range(keyspace.range(request))
        case .put(let request): .put(put(request))
        case .deleteRange(let request): .deleteRange(delete(request))
        // A plan has no such step.
        case .txn, .empty, .ambiguous: .empty
        }
    }

    private mutating func put(_ request: PutRequest) -> PutResponse {
        let previous = request.prevKV || request.ignoreValue || request.ignoreLease ? keys.map.get(request.key) : nil
        let value = request.ignoreValue ? previous?.versioned.value ?? [] : request.value
        let lease = request.ignoreLease ? previous?.lease ?? 0 : request.lease
        // discarded: it is known already
        _ = keys.put(request.key, value, lease: lease, at: history.position(at: position.index), history: &history)
        var response = PutResponse()
        response.header = .at(history.revisions.present)
        if request.prevKV { response.prevKV = previous.map { KeyValue(request.key, $0) } }
        return response
    }

    private mutating func delete(_ request: DeleteRangeRequest) -> DeleteRangeResponse {
        let found = keyspace.range(.with { $0.keys = request.keys }).kvs
        remove(found.map(\.key), isExpiry: false)
        var response = DeleteRangeResponse()
        (response.header, response.deleted) = (.at(history.revisions.present), Int64(found.count))
        if request.prevKV { response.prevKVs = found }
        return response
    }

    private mutating func remove(_ names: [[UInt8]], isExpiry: Bool) {
        for key in names {
            // discarded: nobody asks for the values
            _ = keys.remove(key, at: history.position(at: position.index), history: &history, isExpiry: isExpiry)
        }
    }

    /// Keeps the past within its limit: a quarter of the smallest `--max-state-size` at most.
    mutating func trimRevisions() {
        let limit = members.attributes.reduce(KeyRevisions.maximumBytes) { min($0, Int(clamping: $1.maxStateSize / 4)) }
        history.revisions.trim(toBytes: limit)
    }

    // MARK: Leases

    private mutating func grant(_ request: LeaseGrantRequest) throws(EtcdError) {
        guard EtcdLease.seconds.contains(request.ttl) else { throw .leaseTooLong }
        let grant = LeaseCommand.grant(
            name: EtcdLease.name(request.id), owner: Array("etcd".utf8), value: [],
            milliseconds: UInt64(request.ttl) * 1000)
        guard case .granted = perform(grant) else { throw .leaseExists }
    }

    /// Deletes the keys of those of etcd's leases that a command has ended, each lease in a revision of its own.
    mutating func removeKeys(after command: LeaseCommand) {
        let claims: [LeaseClaim] =
            switch command {
            case .grant: []
            case .release(let claim): [claim]
            case .expire(let claims, _): claims
            }
        for claim in claims {
            guard let id = EtcdLease.id(claim.name), leases.get(claim.name) == nil else { continue }
            history.revisions.closeRevision()
            remove(keys.keys(ofLease: id), isExpiry: true)
        }
    }
}
