import Raft

// Each operation is handed to the part that it changes. What concerns several parts is decided here.

extension StateMachine {
    /// Carries out an operation.
    /// - Parameters:
    ///   - claim: the held lease under which it runs.
    ///   - index: of its entry.
    mutating func perform(_ operation: Operation, under claim: LeaseClaim? = nil, index: LogIndex) -> Outcome {
        switch operation {
        case .put(let key, let value, let condition):
            if let refusal = refusal(of: condition, for: key) { return refusal }
            let position = EventPosition(revision: index, number: 0)
            return .put(revision: index, created: keys.put(key, value, at: position, history: &history) == nil)
        case .delete(let key, let condition):
            if let refusal = refusal(of: condition, for: key) { return refusal }
            let position = EventPosition(revision: index, number: 0)
            return .delete(revision: index, deleted: keys.remove(key, at: position, history: &history) != nil)
        case .transaction(let transaction):
            return Outcome(keys.perform(transaction, revision: index, history: &history), revision: index)
        case .deleteAll(let prefix):
            let (count, next) = keys.remove(prefix: prefix, revision: index, history: &history)
            return .deletedAll(revision: index, count: count, next: next)
        case .session(let command): return perform(command, under: claim, index: index)
        case .deleteSessions(let prefix): return deleteSessions(prefix: prefix, index: index)
        case .expireSessions: expireSessions(at: sessionMoment(index))
        case .heap(let command): return .heap(heapTags.perform(command, revision: index, history: &history))
        case .contents(let command): return .contents(perform(command, index: index))
        case .etcd(let command): return .etcd(perform(command))
        case .mcpSession(let command):
            return .mcpSession(mcpSessions.perform(command, now: clock.now, index: index))
        case .token(let command): return .token(tokens.perform(command, timestamp: lastTimestamp, index: index))
        case .lease(let command): return .lease(perform(command))
        case .underLease(let claim, let ends, let operation):
            guard leases.isHeld(claim) else { return .leaseLost }
            let outcome = perform(operation, under: claim, index: index)
            // discarded: the lease is held, so it ends
            if ends, outcome.isDone { _ = perform(LeaseCommand.release(claim)) }
            return outcome
        case .expiring(let expiry, let operation): return perform(operation, until: expiry, index: index)
        case .backup(let command): return .backup(backups.perform(command, index: index, now: lastTimestamp))
        case .announce(let attributes): members.announce(attributes, in: configuration)
        case .publishSettings(let published): settings.publish(published, in: configuration)
        case .compareHashes:
            comparison.begin(at: index)
            noted = NotedHash(index: index, hash: hash)
        case .reportHash(let report): comparison.add(report, from: configuration)
        case .purge(let command): return perform(command)
        case .queue(let command): return .queue(perform(command))
        case .keyClock(let command): perform(command)
        case .upgrade(let format): upgrade(to: format)
        }
        return .noted
    }

    private mutating func upgrade(to format: DiskFormat) {
        if diskFormat < .v11, format >= .v11 { leases.keyClock.groupRenewals(byTokensOf: leases.leases) }
        diskFormat = max(diskFormat, format)
        if diskFormat >= .v8, purges.mark.index == 0 { purges = PurgeState(at: purgeMark) }
    }

    /// Ends the lease that an operation ends, when a client repeats it that holds another lease than the first did.
    mutating func endLease(of operation: Operation) {
        // discarded: nothing comes of it if the first one has ended it
        if case .underLease(let claim, ends: true, _) = operation { _ = perform(LeaseCommand.release(claim)) }
    }

    /// Changes the contents of a heap. Its tags go with them.
    private mutating func perform(_ command: ContentsCommand, index: LogIndex) -> ContentsOutcome {
        let outcome = contents.perform(command, revision: index, in: configuration, history: &history)
        if case .compose(let heap, _, _, _) = command {
            noteWork(on: contents.heaps.get(heap)?.manifest.chunks.count ?? 0, perUnit: 4)
        }
        if case .archive(let batch, _) = command, case .archived = outcome { return archive(batch) }
        guard case .delete(let heap, _) = command, case .deleted = outcome else { return outcome }
        let cleared = heapTags.perform(HeapCommand(heap, .clear), revision: index, history: &history)
        return cleared == .cleared(revision: index, deleted: true) ? .deleted(revision: index, existed: true) : outcome
    }

    /// Changes the leases. The keys of those that end are deleted, and their jobs are put back.
    mutating func perform(_ command: LeaseCommand) -> LeaseOutcome {
        let claims: [LeaseClaim] =
            switch command {
            case .release(let claim) where diskFormat >= .v10: [claim]
            case .expire(let claims, position.term) where diskFormat >= .v10: claims
            default: []
            }
        let ending = claims.compactMap { claim in
            claim.name.starts(with: QueueLayout.prefix) && leases.isHeld(claim)
                ? leases.get(claim.name).map { (claim.name, $0) } : nil
        }
        let outcome = changeLeases(command)
        for (name, lease) in ending { recoverJob(ofLease: name, lease) }
        return outcome
    }

    /// The same without regard to jobs.
    mutating func changeLeases(_ command: LeaseCommand) -> LeaseOutcome {
        var ended: [LeasedKey] = []
        let outcome = leases.perform(command, at: position, ended: &ended)
        for key in ended where keys.get(key.key)?.revision == key.revision {
            // discarded: nobody asks for the value
            _ = keys.remove(key.key, at: history.position(at: position.index), history: &history, isExpiry: true)
        }
        removeKeys(after: command)
        return outcome
    }

    private mutating func perform(_ operation: Operation, until expiry: KeyExpiry, index: LogIndex) -> Outcome {
        if let refusal = refusal(of: expiry, for: operation.writtenKeys() ?? []) { return refusal }
        let outcome = perform(operation, index: index)
        for key in operation.writtenKeys(outcome) ?? [] { leases.add(LeasedKey(key: key, revision: index), expiry) }
        leases.finishAdding(at: index)
        return outcome
    }

    @inline(__always)
    private func refusal(of condition: Condition, for key: [UInt8]) -> Outcome? {
        // Spares the usual write a search.
        if condition == .none { return nil }
        let revision = keys.get(key)?.revision
        return condition.holds(for: revision) ? nil : .preconditionFailed(current: revision)
    }

    /// The most that the outcome of an operation takes beside a plain one, were it carried out now.
    func extraOutcomeBytes(of operation: Operation) -> Int {
        switch operation {
        case .transaction(let transaction): keys.extraOutcomeBytes(of: transaction)
        case .session, .deleteSessions: Name.maximumCount
        case .heap(let command): heapTags.extraOutcomeBytes(of: command)
        case .contents: ContentsOutcome.extraByteCount
        case .queue(let command): 64 + 80 * command.jobCount
        case .lease: Name.maximumCount + Lease.maximumValueCount
        case .underLease(_, _, let operation), .expiring(_, let operation): extraOutcomeBytes(of: operation)
        case .deleteAll: diskFormat >= .v7 ? Key.maximumEtcdCount : Key.maximumCount
        case .put, .delete, .mcpSession, .token, .announce, .publishSettings, .compareHashes, .reportHash, .upgrade,
            .etcd, .backup, .expireSessions, .purge, .keyClock:
            0
        }
    }

    /// The reason why these keys may not end as it says; `nil` if they may.
    private mutating func refusal(of expiry: KeyExpiry, for written: [[UInt8]]) -> Outcome? {
        guard case .with(let claim) = expiry else { return nil }
        guard let lease = leases.get(claim.name), lease.token == claim.token else { return .leaseLost }
        // Each attached key hashes the whole lease again.
        noteWork(on: lease.keyCount * written.count, perUnit: 16)
        guard lease.keyCount + written.count > Lease.maximumKeys else { return nil }
        // Releases before 0.4 count all that ever ended with it.
        guard diskFormat >= .v6 else { return .lease(.tooManyKeys) }
        let kept = leases.keepKeys(of: claim.name) { [keys] in keys.get($0.key)?.revision == $0.revision }
        let known = Set(kept.map(\.key))
        let new = Set(written).subtracting(known)
        return known.count + new.count > Lease.maximumKeys ? .lease(.tooManyKeys) : nil
    }
}
