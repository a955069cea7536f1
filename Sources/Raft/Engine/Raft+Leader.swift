import Bytes

// Log replication and commitment: thesis 3.5 and 3.6.2, check-quorum 6.2.

extension Raft {
    mutating func becomeLeader(now: Instant) {
        invariant(role == .candidate, "only a candidate becomes leader")
        role = .leader
        leader = identity
        progress = []
        readRounds = ReadRounds()
        uncommittedBytes = 0
        fastElectionAttempts = 0
        termStartIndex = log.lastIndex + 1
        rebuildProgress(nextIndex: termStartIndex, now: now)
        // The first entry of a cluster is its configuration; of any other term, a no-op (thesis 6.4).
        if log.lastIndex == 0 {
            appendConfiguration(foundingConfiguration())
        } else {
            appendOwn(.noop, payload: [])
        }
        sendHeartbeats(now: now)
    }

    /// Clears what only a leader has. Reads that wait for a confirmation fail, and are asked again at the next leader.
    mutating func resetLeaderState() {
        ready.failedReads += readRounds.removeAll()
        progress = []
        heartbeatDeadline = .never
        uncommittedBytes = 0
        transfer = nil
        quorumProof = nil
        diskLaggingSince = nil
    }

    mutating func propose(_ payloads: [[UInt8]]) {
        for payload in payloads {
            ready.proposed.append(isLeader ? appendOwn(.command, payload: payload) : nil)
        }
    }

    @discardableResult
    mutating func appendOwn(_ kind: LogEntry.Kind, payload: [UInt8]) -> LogIndex {
        let entry = LogEntry(term: currentTerm, index: log.lastIndex + 1, kind: kind, payload: payload)
        append(entry)
        uncommittedBytes += entry.byteCount
        return entry.index
    }

    // MARK: Commitment

    /// Commits what a majority of voters holds, and only by counting entries of the current term (thesis 3.6.2). This node's own disk
    /// counts like any other.
    mutating func advanceCommit(now: Instant) {
        guard commitIndex < log.lastIndex else { return }
        var matches: [LogIndex] = []
        matches.reserveCapacity(progress.count + 1)
        if isVoter { matches.append(persistedIndex) }
        for slot in progress.indices where !progress[slot].isLearner { matches.append(progress[slot].matchIndex) }
        let index = Quorum.reached(matches)
        guard index > commitIndex, log.term(at: index) == currentTerm else { return }
        for committed in (commitIndex + 1)...index {
            uncommittedBytes -= min(uncommittedBytes, log.entry(at: committed)?.byteCount ?? 0)
        }
        commitIndex = index
        lastCommit = now
    }

    mutating func noteAwaitedCommit(by instance: InstanceID) {
        for slot in progress.indices where progress[slot].instance == instance {
            progress[slot].awaitedCommit = commitIndex
        }
    }

    /// Tells followers of a commit that no append will carry soon: at once if they wait for it, and else after a pause. On a
    /// LAN, a leader with uncommitted entries leaves that to the next commit.
    mutating func announceCommit(now: Instant) {
        guard roundTrips.isDistant || commitIndex == log.lastIndex else { return }
        for slot in progress.indices where progress[slot].sentCommit < min(commitIndex, progress[slot].nextIndex - 1) {
            guard progress[slot].state == .replicate, progress[slot].hasSpace else { continue }
            let isAwaited: Bool = progress[slot].awaitedCommit > progress[slot].sentCommit
            if progress[slot].nextIndex <= log.lastIndex {
                guard isAwaited, progress[slot].nextAppend(settings, roundTrips) != .never else { continue }
            }
            let due: Instant = isAwaited ? now : lastCommit.advanced(byMilliseconds: settings.commitNoticeMilliseconds)
            if now >= due { sendEmptyAppend(at: slot) } else { appendDeadline = min(appendDeadline, due) }
        }
    }

    /// Sends the commit index behind the entries that are on their way. The response tells whether those have arrived.
    private mutating func sendEmptyAppend(at slot: Int) {
        let before: LogIndex = progress[slot].nextIndex - 1
        guard let member = member(progress[slot].number), let term = log.term(at: before) else {
            return progress[slot].lose()
        }
        let previous: LogPosition = LogPosition(index: before, term: term)
        send(.appendEntries(AppendEntries(previous: previous, entries: [], leaderCommit: commitIndex)), to: member)
        progress[slot].sentCommit = min(commitIndex, before)
    }

    // MARK: Replication

    mutating func replicate(now: Instant) {
        for slot in progress.indices where progress[slot].instance != nil && !isVacantYet(progress[slot].number) {
            while progress[slot].nextIndex <= log.lastIndex {
                let due = progress[slot].nextAppend(settings, roundTrips)
                guard now >= due else {
                    appendDeadline = min(appendDeadline, due)
                    break
                }
                guard sendEntries(at: slot, now: now) else { break }
            }
        }
    }

    /// True while the entry that gives the place of a lost disk to a new node is not committed. Until then that node is sent no entries:
    /// if it held some and the binding were lost, the next leader would take it for the lost disk.
    @inline(__always)
    private func isVacantYet(_ number: Member.Number) -> Bool {
        configurationIndex > commitIndex && committedConfiguration.configuration.isVacant(number)
    }

    /// Sends the next entries to one follower.
    /// - Returns: false if they have to be read from disk first, or are compacted
    private mutating func sendEntries(at slot: Int, now: Instant) -> Bool {
        let next = progress[slot].nextIndex
        guard next > log.base.index else {
            askForSnapshot(at: slot)
            return false
        }
        let isProbe: Bool = progress[slot].state == .probe
        let limit: Int = min(settings.maxBytesPerAppend, isProbe ? settings.maxBytesPerProbe : .max)
        guard let entries = log.slice(from: next, through: log.lastIndex, maxBytes: limit) else {
            progress[slot].awaitRead()
            ready.logReads.append(Ready.LogRead(member: progress[slot].number, from: next))
            return false
        }
        send(isProbe && entries[0].byteCount > settings.maxBytesPerProbe ? [] : entries, at: slot, now: now)
        return true
    }

    private mutating func send(_ entries: [LogEntry], at slot: Int, now: Instant) {
        let number = progress[slot].number
        guard let member = member(number) else { return }
        let before = progress[slot].nextIndex - 1
        guard let term = log.term(at: before) else {
            invariantFailure("nextIndex \(before + 1) outside the log")
        }
        let append = AppendEntries(
            previous: LogPosition(index: before, term: term), entries: entries, leaderCommit: commitIndex)
        send(.appendEntries(append), to: member)
        progress[slot].sentCommit = min(commitIndex, append.lastIndex)
        progress[slot].sent(through: append.lastIndex, bytes: entries.reduce(0) { $0 + $1.byteCount }, now: now)
    }

    mutating func sendEntriesRead(_ entries: [LogEntry], to member: Member.Number, now: Instant) {
        guard isLeader, let slot = progress.firstIndex(where: { $0.number == member }),
            progress[slot].state == .reading
        else { return }
        progress[slot].endRead()
        // A read returns whole batches, which may be more than one message takes, and the disk may still hold entries that this log has
        // truncated.
        let known = Array(entries.prefix(AppendEntries.maximumEntries).prefix { log.matches($0.position) })
        guard let first = known.first, first.index == progress[slot].nextIndex, first.index > log.base.index else {
            // Reading again at once would give the same answer: the next heartbeat that is answered is soon enough.
            progress[slot].probe(from: progress[slot].nextIndex)
            return progress[slot].pause()
        }
        send(known, at: slot, now: now)
    }

    mutating func handleAppendEntriesResponse(_ response: AppendEntriesResponse, header: PeerHeader, now: Instant) {
        guard header.term == currentTerm, let slot = contact(header, now: now) else { return }
        switch response {
        case .matched(let index):
            // No follower can hold entries that its leader lacks: such an answer is a mistake and counts for nothing.
            guard index <= log.lastIndex else { return }
            progress[slot].matched(index, now: now)
            leaveSnapshotState(at: slot)
            advanceCatchUp(at: slot, now: now)
        case .conflict(let rejected, let hint):
            // The answer to another probe, or older than what is known to match.
            let isStale =
                rejected <= progress[slot].matchIndex
                || progress[slot].state == .probe && rejected != progress[slot].nextIndex - 1
            guard !isStale, progress[slot].state != .snapshot else { return }
            let agreement = log.lastPossibleAgreement(with: hint)
            progress[slot].probe(from: min(rejected, agreement.index + 1))
        case .staleTerm: break
        case .noSpace:
            progress[slot].hasSpace = false
            progress[slot].lose()
        }
    }

    mutating func markUnreachable(_ member: Member.Number) {
        if transferTarget == member { giveUpTransfer() }
        guard isLeader, let slot = progress.firstIndex(where: { $0.number == member }) else { return }
        progress[slot].lose()
        progress[slot].pause()
    }

    // MARK: Heartbeats

    /// Sends a heartbeat round to all members. Steps down if no majority was heard for an election timeout (thesis 6.2).
    mutating func sendHeartbeats(now: Instant) {
        heartbeatDeadline = now.advanced(byMilliseconds: settings.heartbeatIntervalMilliseconds)
        guard hearsQuorum(within: silenceMilliseconds, now: now) else {
            return becomeFollower(term: currentTerm, leader: nil, now: now)
        }
        if isOwnDiskStalled(now: now) { return stepDown(for: bestTransferee(now: now), now: now) }
        endRemovalNotices(now: now)
        // Entries are never resent behind themselves: on a slow link that would only add to the queue.
        for slot in progress.indices where progress[slot].isStalled(now: now, afterMilliseconds: silenceMilliseconds) {
            progress[slot].checked(now: now)
            sendEmptyAppend(at: slot)
        }
        for slot in progress.indices { advanceCatchUp(at: slot, now: now) }
        promoteIfCaughtUp(now: now)
        broadcastHeartbeat(now: now)
    }

    /// - Parameter isPartial: true to leave out all but the fast majority of the previous round.
    mutating func broadcastHeartbeat(isPartial: Bool = false, now: Instant) {
        let round = readRounds.begin(isPartial: isPartial, now: now)
        noteRemovalNotices(round: round)
        let faultTolerance = faultTolerance(now: now)
        for slot in progress.indices where !isPartial || progress[slot].fastRound == round - 1 {
            let progress = progress[slot]
            guard let member = member(progress.number) else { continue }
            // A member that was silent may have been restarted, with an older program or an older disk. It first gets a plain heartbeat,
            // which commits nothing.
            let heartbeat =
                isSilent(progress, now: now)
                ? Heartbeat(leaderCommit: 0, round: round)
                : Heartbeat(
                    leaderCommit: min(commitIndex, progress.matchIndex), round: round,
                    view: view(of: progress, faultTolerance: faultTolerance))
            self.progress[slot].recordSentCommit(heartbeat.leaderCommit, round: round)
            self.progress[slot].sentCommit = max(progress.sentCommit, min(commitIndex, progress.matchIndex))
            send(.heartbeat(heartbeat), to: member)
        }
        confirmReads()
    }

    mutating func handleHeartbeatResponse(_ response: HeartbeatResponse, header: PeerHeader, now: Instant) {
        guard header.term == currentTerm, response.isAccepted, let slot = contact(header, now: now) else { return }
        progress[slot].ackedRound = max(progress[slot].ackedRound, response.round)
        noteSpeed(at: slot, round: response.round, now: now)
        progress[slot].hasSpace = response.hasSpace
        progress[slot].resume()
        if let lastLog = response.lastLog {
            forgetMatch(at: slot, lastLog: lastLog, round: response.round)
        } else {
            progress[slot].acknowledgeCommit(round: response.round)
        }
        endRemovalNotices(now: now)
        confirmReads()
    }

    /// Notes that a member was heard.
    /// - Returns: its slot in `progress`; `nil` if this node does not lead or the sender is no member, and then the message counts for
    ///   nothing
    private mutating func contact(_ header: PeerHeader, now: Instant) -> Int? {
        guard isLeader, let slot = progress.firstIndex(where: { $0.instance == header.sender.instance }) else {
            return nil
        }
        progress[slot].lastContact = now
        return slot
    }

    /// An upper bound for the voters that can still fail before the majority is lost; 0 without a leader. One that
    /// lacks much of the log does not count. A follower repeats its leader's number.
    public func faultTolerance(now: Instant) -> Int {
        guard isLeader else { return leader == nil ? 0 : faultToleranceHeard }
        let answering = progress.count {
            !$0.isLearner && $0.ackedRound > 0 && !isSilent($0, now: now) && !lagging.contains($0.number)
        }
        return max(0, answering + (isVoter ? 1 : 0) - configuration.quorum)
    }

    /// True if this leader has not heard the member for ``silenceMilliseconds``, counted from its election at the earliest.
    @inline(__always)
    public func isSilent(_ member: Member.Number, now: Instant) -> Bool {
        guard let slot = progress.firstIndex(where: { $0.number == member }) else { return false }
        return isSilent(progress[slot], now: now)
    }

    @inline(__always)
    private func isSilent(_ progress: Progress, now: Instant) -> Bool {
        !progress.isHeard(withinMilliseconds: silenceMilliseconds, now: now)
    }

    func hearsQuorum(within milliseconds: UInt64, now: Instant) -> Bool {
        let heard = progress.count {
            !$0.isLearner && $0.instance != nil && $0.isHeard(withinMilliseconds: milliseconds, now: now)
        }
        return heard + (isVoter ? 1 : 0) >= configuration.quorum
    }
}
