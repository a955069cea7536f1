public import Etcd
import Raft

// etcd's API on the same keys and leases: docs/internals/apis.md#keyspace-and-revisions.

extension StateMachine {
    /// The keys as etcd's clients see them.
    @inline(__always)
    public var keyspace: Keyspace { Keyspace(keys: keys, revisions: history.revisions, revision: etcdRevision) }

    /// True from the first command of etcd's API on.
    @inline(__always)
    public var countsEtcdRevisions: Bool { history.revisions.isCounting }

    @inline(__always)
    public var etcdRevision: Int64 {
        guard !history.revisions.isCounting else { return history.revisions.present }
        return max(1, Int64(clamping: history.keys.last?.revision ?? history.keys.floor - 1))
    }

    /// The present version of a key; `nil` if it is absent.
    @inline(__always)
    public func etcdKey(_ key: [UInt8]) -> KeyValue? { keys.map.get(key).map { KeyValue(key, $0) } }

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
            // The most common command needs no plan: it has one step, a fixed cost and a small outcome.
            case .operation(.put(let request)) where !request.prevKV:
                try RequestOp.put(request).validate(limitsAtApply)
                try check(request)
                result.response = .put(put(request))
            case .operation(let operation):
                var plan = try plan(operation)
                var known: ArraySlice<RangeResponse?> = plan.knownRanges
                result.response = plan.run(operation) { perform($0, &known) }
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

    /// True if an operation may change more than `limit` keys.
    func changesManyKeys(_ operation: Operation, limit: Int) -> Bool {
        switch operation {
        case .etcd(let command):
            if case .revoke(let request) = command { return keys.count(ofLease: request.id) > limit }
            guard let request = command.operation, request.put == nil else { return false }
            return request.writeCount > limit
                || request.contains { $0.deleteRange?.keys.isSingle == false }
                    && keyspace.deletedCount(by: request, limit: limit) > limit
        case .lease(.expire(let claims, _)):
            return claims.reduce(0) { $0 + (EtcdLease.id($1.name).map(keys.count(ofLease:)) ?? 0) } > limit
        default: return false
        }
    }

    private mutating func checkCost(of operation: RequestOp) throws(EtcdError) {
        if case .put = operation { return }
        let limit: Int = TransactionPlan.maximumCost
        let cost: Int = keyspace.cost(of: operation, limit: limit)
        noteWork(on: cost, perUnit: 32)
        guard cost > limit else { return }
        throw EtcdError(
            .resourceExhausted,
            "the request may write, and exceeds the cost limit of \(limit) examined keys. Nothing was changed: use smaller ranges, or read in a request of its own"
        )
    }

    /// `--max-txn-ops` is checked before logging: it may differ between members, and between runs of one.
    private var limitsAtApply: RequestLimits { diskFormat >= .v7 ? RequestLimits(operations: .max) : .former }

    private mutating func plan(_ operation: RequestOp) throws(EtcdError) -> TransactionPlan {
        try operation.validate(limitsAtApply)
        let keyspace = keyspace
        if diskFormat >= .v7 {
            try checkCost(of: operation)
        } else if case let work = keyspace.formerCost(of: operation), work > TransactionPlan.maximumCost {
            throw .beyondLimit("may write, and looks at \(work) keys", TransactionPlan.maximumCost)
        }
        var plan: TransactionPlan = TransactionPlan(operation)
        try plan.proceed(in: keyspace)
        for step in plan.steps { if let put = step.put { try check(put) } }
        if diskFormat < .v7 { try plan.checkDeletes(in: keyspace) }
        try plan.checkOutcome(
            in: keyspace,
            maximumBytes: diskFormat >= .v7
                ? TransactionPlan.maximumOutcomeBytes : TransactionPlan.formerOutcomeBytes)
        return plan
    }

    @inline(__always)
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

    private mutating func perform(_ step: RequestOp, _ knownRanges: inout ArraySlice<RangeResponse?>) -> ResponseOp {
        switch step {
        case .range(let request):
            var response: RangeResponse = knownRanges.removeFirst() ?? keyspace.range(request)
            response.header = .at(etcdRevision)
            return .range(response)
        case .put(let request): return .put(put(request))
        case .deleteRange(let request): return .deleteRange(delete(request))
        // A plan has no such step.
        case .txn, .empty, .ambiguous: return .empty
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
        var response = DeleteRangeResponse()
        if request.prevKV { response.prevKVs = keyspace.range(.with { $0.keys = request.keys }).kvs }
        let names: [[UInt8]] = keys.map.keys(from: request.key, count: keys.map.count(in: request.keys))
        remove(names, isExpiry: false)
        response.header = .at(history.revisions.present)
        response.deleted = Int64(names.count)
        return response
    }

    private mutating func remove(_ names: [[UInt8]], isExpiry: Bool) {
        for key in names {
            // discarded: nobody asks for the values
            _ = keys.remove(key, at: history.position(at: position.index), history: &history, isExpiry: isExpiry)
        }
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
