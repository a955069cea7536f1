import Bytes

// AppendEntries and heartbeats at a follower: thesis 3.5.

extension Raft {
    mutating func handleAppendEntries(_ request: AppendEntries, header: PeerHeader, token: UInt64, now: Instant) {
        if let refusal = refusal(of: header) { return reply(.refused(refusal), to: header, token: token) }
        guard follow(header, now: now) else { return reply(.appendEntries(.staleTerm), to: header, token: token) }
        // Entries below the base are committed, so the leader holds the same.
        guard request.previous.index < log.base.index || log.matches(request.previous) else {
            let hint = log.lastPossibleAgreement(with: request.previous)
            let conflict = AppendEntriesResponse.conflict(rejected: request.previous.index, hint: hint)
            return reply(.appendEntries(conflict), to: header, token: token)
        }
        let missing = missingEntries(of: request)
        let matchIndex = max(request.lastIndex, log.base.index)
        guard missing.isEmpty || storage != .full else {
            advanceCommit(to: min(request.leaderCommit, matchIndex - LogIndex(missing.count)))
            return reply(.appendEntries(.noSpace), to: header, token: token)
        }
        append(missing)
        advanceCommit(to: min(request.leaderCommit, matchIndex))
        let matched = response(.appendEntries(.matched(matchIndex: matchIndex)), to: header)
        ready.messagesAfterEntries.append(.reply(matched, token: token))
    }

    mutating func handleHeartbeat(_ heartbeat: Heartbeat, header: PeerHeader, token: UInt64, now: Instant) {
        if let refusal = refusal(of: header) { return reply(.refused(refusal), to: header, token: token) }
        let isAccepted = follow(header, now: now)
        // A leader that does not hear this node sends no view, so the last number would never be updated.
        if isAccepted, heartbeat.view == nil { faultToleranceHeard = 0 }
        // The leader's commit index is at most what it counts as durable here, so it applies only to a log that holds that much.
        let logMatches = !isAccepted || heartbeat.view.map { check($0) } ?? true
        if isAccepted, logMatches { advanceCommit(to: heartbeat.leaderCommit) }
        let answer = HeartbeatResponse(
            round: heartbeat.round, isAccepted: isAccepted, hasSpace: storage != .full,
            lastLog: logMatches ? nil : log.lastPosition)
        reply(.heartbeat(answer), to: header, token: token)
    }

    /// Recognises the sender as the leader of its term.
    /// - Returns: false if the term is over, or if another node leads it already: a term elects one leader, so the sender was not
    ///   elected, and can neither depose a leader nor stop it.
    mutating func follow(_ header: PeerHeader, now: Instant) -> Bool {
        guard header.term >= currentTerm else { return false }
        if header.term == currentTerm, let leader, leader.instance != header.sender.instance { return false }
        if header.term > currentTerm || leader == nil { faultToleranceHeard = 0 }
        becomeFollower(term: header.term, leader: header.sender, now: now)
        leaderContact = now
        fastElectionAttempts = 0
        resetElectionDeadline(now: now)
        return true
    }

    /// The entries that the log lacks or holds with another term, and all that follow them. Entries that are already here stay: a message
    /// may arrive late or twice.
    private func missingEntries(of request: AppendEntries) -> ArraySlice<LogEntry> {
        invariant(
            request.entries.allSatisfy { $0.index != log.base.index || $0.term == log.base.term },
            "the leader holds another entry than \(log.base), which is committed")
        return request.entries.drop { $0.index <= log.base.index || log.matches($0.position) }
    }

    /// Appends the missing entries, after removing those that conflict with them and all that follow.
    private mutating func append(_ missing: ArraySlice<LogEntry>) {
        guard let first = missing.first else { return }
        if first.index <= log.lastIndex { truncate(after: first.index - 1) }
        for entry in missing { append(entry) }
    }

    private mutating func truncate(after index: LogIndex) {
        invariant(index >= commitIndex, "entry \(index + 1) is committed (\(commitIndex)) and would be truncated")
        let handedToLog = ready.entries.first.map { $0.index - 1 } ?? log.lastIndex
        log.truncate(after: index)
        ready.entries.removeAll { $0.index > index }
        if index < handedToLog { ready.truncateAfter = log.lastPosition }
        persistedIndex = min(persistedIndex, index)
        while let last = configurations.last, last.index > index { configurations.removeLast() }
    }

    mutating func append(_ entry: LogEntry) {
        log.append(entry)
        ready.entries.append(entry)
        if entry.kind == .configuration { adopt(entry) }
    }

    mutating func advanceCommit(to index: LogIndex) {
        commitIndex = max(commitIndex, min(index, log.lastIndex))
    }

    mutating func markPersisted(_ position: LogPosition) {
        // A completed write of entries that were truncated meanwhile says nothing about those that replaced them.
        guard log.matches(position) else { return }
        persistedIndex = max(persistedIndex, position.index)
    }
}
