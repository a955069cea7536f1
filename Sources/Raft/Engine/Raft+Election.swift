import Bytes

// Leader election: thesis 3.4 and 3.6.1, pre-vote 9.6, refusing votes while a leader is heard 4.2.3 and 6.2.

extension Raft {
    /// Draws a new election timeout (thesis 3.4: random, so that split votes are rare).
    mutating func resetElectionDeadline(now: Instant) {
        let low = (settings.electionTimeoutMinMilliseconds + 2 * roundTrips.election) * 1_000_000
        let high = max(low, (settings.electionTimeoutMaxMilliseconds + 2 * roundTrips.election) * 1_000_000)
        electionDeadline = Instant(nanoseconds: now.nanoseconds &+ UInt64.random(in: low...high, using: &random))
    }

    mutating func electionTimedOut(now: Instant) {
        leader = nil
        resetElectionDeadline(now: now)
        guard isPromotable, now >= abstentionEnd else { return }
        // The only voter waits for its disk: another election would make it wait longer.
        if isOnlyVoter {
            if role != .candidate { startElection(now: now) }
            return
        }
        startPreVote()
        scheduleFastElection(2...4, now: now)
    }

    /// True if this node may start an election: a voter, or one whose removal is not known to be committed, since its log may be the only
    /// one that can win (thesis 4.2.2). A node with a disk that would hold up all writes, or with a corrupt state, may not, unless it is
    /// the only voter.
    private var isPromotable: Bool {
        if isOnlyVoter { return true }
        let uncertain = configurations.drop { $0.index < committedConfiguration.index }
        return storage == .healthy && !isCorrupt && !isDismissed && holdsCommitted(log.lastPosition)
            && uncertain.contains { $0.configuration.isVoter(identity.instance) }
    }

    /// Asks the voters whether they would vote for this node, without disturbing a leader (thesis 9.6).
    private mutating func startPreVote() {
        role = .preCandidate
        startCounting()
        for member in configuration.voters where member.instance != identity.instance {
            var header = header(for: member.instance ?? .none)
            header.term = currentTerm + 1
            let request = RaftRequest(
                header: header, body: .requestVote(RequestVote(lastLog: log.lastPosition, isPreVote: true)))
            ready.messages.append(.request(request, to: member.number))
        }
    }

    /// - Parameter isTransfer: true if the leader asked for the election: then others vote although they hear a leader (thesis 3.10)
    mutating func startElection(isTransfer: Bool = false, now: Instant) {
        role = .candidate
        leader = nil
        setHardState(HardState(currentTerm: currentTerm + 1, votedFor: identity))
        resetElectionDeadline(now: now)
        scheduleFastElection(5...8, now: now)
        startCounting()
        for member in configuration.voters where member.instance != identity.instance {
            let vote = RequestVote(lastLog: log.lastPosition, isPreVote: false, isTransfer: isTransfer)
            send(.requestVote(vote), to: member)
        }
    }

    /// Becomes leader if this node is the only voter, once its own vote is durable: otherwise a crash could make the same term begin
    /// twice. Where there are other voters, the vote is durable before they are asked.
    mutating func countOwnVote(now: Instant) {
        if role == .candidate, isOnlyVoter, ready.hardState == nil { becomeLeader(now: now) }
    }

    private mutating func startCounting() {
        // A leader that removed itself has no vote.
        votesGranted = isVoter ? [identity.instance] : []
        votesRefused = []
    }

    mutating func setHardState(_ state: HardState) {
        guard state != hardState else { return }
        invariant(state.currentTerm >= hardState.currentTerm, "the current term fell")
        hardState = state
        ready.hardState = state
    }

    /// Follows `leader` in `term`. A new term gives this node a new vote.
    mutating func becomeFollower(term: Term, leader newLeader: Identity?, now: Instant) {
        if role == .leader {
            resetLeaderState()
            resetElectionDeadline(now: now)
        }
        if term > currentTerm {
            setHardState(HardState(currentTerm: term, votedFor: nil))
            leaderContact = nil
            // The election deadline stays: a reset would let a candidate that cannot win keep others from starting an election.
        }
        role = .follower
        if leaderGraceEnd != .zero, leader != newLeader { leaderGraceEnd = .zero }
        leader = newLeader
    }

    /// True if a leader was heard within the shortest election timeout: then no other is needed (thesis 4.2.3, 6.2).
    private func hearsLeader(now: Instant) -> Bool {
        if isLeader { return hearsQuorum(within: contactMilliseconds, now: now) }
        guard let contact = leaderContact else { return false }
        return now.milliseconds(since: contact) < settings.electionTimeoutMinMilliseconds || excusesLeader(now: now)
    }

    // MARK: Voting

    mutating func handleRequestVote(_ request: RequestVote, header: PeerHeader, token: UInt64, now: Instant) {
        if let refusal = refusal(of: header) { return reply(.refused(refusal), to: header, token: token) }
        guard !configuration.isEmpty || isAdmitted else { return reply(.refused(.unbound), to: header, token: token) }
        let isGranted =
            request.isPreVote
            ? wouldVote(for: request, header: header, now: now) : vote(for: request, header: header, now: now)
        let answer = RequestVoteResponse(isPreVote: request.isPreVote, isGranted: isGranted)
        reply(.requestVote(answer), to: header, token: token)
        if request.isPreVote, isGranted { giveWay(to: header.sender.instance, now: now) }
    }

    private func wouldVote(for request: RequestVote, header: PeerHeader, now: Instant) -> Bool {
        header.term > currentTerm && !hearsLeader(now: now) && isUpToDate(request.lastLog)
    }

    /// True if a candidate whose log ends at `lastLog` may lead (thesis 3.6.1).
    private func isUpToDate(_ lastLog: LogPosition) -> Bool {
        lastLog.isAtLeastAsUpToDate(as: log.lastPosition) && holdsCommitted(lastLog)
    }

    private mutating func vote(for request: RequestVote, header: PeerHeader, now: Instant) -> Bool {
        if !request.isTransfer, hearsLeader(now: now) { return false }
        if header.term > currentTerm { becomeFollower(term: header.term, leader: nil, now: now) }
        guard header.term == currentTerm,
            hardState.votedFor == nil || hardState.votedFor?.instance == header.sender.instance,
            isUpToDate(request.lastLog)
        else { return false }
        setHardState(HardState(currentTerm: currentTerm, votedFor: header.sender))
        resetElectionDeadline(now: now)
        fastElectionAttempts = 0
        return true
    }

    /// The reason to refuse a message: it is for another instance, or for one that the sender does not know yet.
    func refusal(of header: PeerHeader) -> Refusal? {
        if header.recipient == identity.instance { return nil }
        return header.recipient == .none ? .unbound : .otherInstance
    }

    // MARK: Counting

    mutating func handleRequestVoteResponse(_ response: RequestVoteResponse, header: PeerHeader, now: Instant) {
        let isAwaited = response.isPreVote ? role == .preCandidate : role == .candidate && header.term == currentTerm
        let voter = header.sender.instance
        guard isAwaited, configuration.isVoter(voter), voter != identity.instance,
            !votesGranted.contains(voter), !votesRefused.contains(voter)
        else { return }
        if response.isGranted { votesGranted.append(voter) } else { votesRefused.append(voter) }
        let voters = configuration.voters.count
        switch Quorum.verdict(granted: votesGranted.count, refused: votesRefused.count, voters: voters) {
        case .pending: break
        case .lost:
            role = .follower
            scheduleFastElection(1...2, now: now)
        case .won: if response.isPreVote { startElection(now: now) } else { becomeLeader(now: now) }
        }
    }
}

// MARK: Elections without a timeout

extension Raft {
    /// The limit of fast attempts, after which this node waits for election timeouts again. Others may refuse their votes until they too
    /// know that the leader is gone.
    private static let maximumFastElectionAttempts = 10

    mutating func leaderRefused(_ refused: InstanceID, term: Term, now: Instant) {
        guard term == currentTerm, role == .follower, leader?.instance == refused else { return }
        leader = nil
        leaderContact = nil
        fastElectionAttempts = Self.maximumFastElectionAttempts
        // Random, so that usually one node is first.
        electionDeadline = min(electionDeadline, fastElectionDeadline(0...1, now: now))
    }

    /// The time of the next fast attempt, in tenths of the election timeout from now.
    private mutating func fastElectionDeadline(_ tenths: ClosedRange<UInt64>, now: Instant) -> Instant {
        let tenth = settings.electionTimeoutMinMilliseconds * 100_000
        let wait = UInt64.random(in: tenth * tenths.lowerBound...tenth * tenths.upperBound, using: &random)
        return Instant(nanoseconds: now.nanoseconds &+ wait)
    }

    /// Schedules the next election attempt before an election timeout has passed, as long as fast attempts are left. On long
    /// links the responses to the last one need time to arrive.
    mutating func scheduleFastElection(_ tenths: ClosedRange<UInt64>, now: Instant) {
        guard fastElectionAttempts > 0 else { return }
        fastElectionAttempts -= 1
        electionDeadline = fastElectionDeadline(tenths, now: now).advanced(byMilliseconds: 2 * roundTrips.election)
    }

    /// Lets a node whose pre-vote was just granted go first, since two candidates at once split the votes. Of two that ask each other,
    /// the one with the lower member number goes on. Timeouts on long links often fall within a round trip of each other, so
    /// there a node also gives way once after it has lost its leader.
    mutating func giveWay(to candidate: InstanceID, now: Instant) {
        guard fastElectionAttempts > 0 || roundTrips.election > 0 && leaderContact != nil,
            let other = configuration.member(of: candidate),
            let own = configuration.member(of: identity.instance),
            role == .follower || role == .preCandidate && other.number < own.number
        else { return }
        role = .follower
        leaderContact = nil
        electionDeadline = max(electionDeadline, now.advanced(byMilliseconds: 2 * roundTrips.election))
        scheduleFastElection(1...2, now: now)
    }

    mutating func noteStorage(_ state: StorageState) {
        storage = state
        if state != .healthy, !isOnlyVoter, role == .candidate || role == .preCandidate { role = .follower }
    }

    var isCorrupt: Bool { corrupt.contains(identity.instance) }

    mutating func noteCorruptMembers(_ instances: [InstanceID]) {
        corrupt = instances
        guard isCorrupt, !isOnlyVoter, role == .candidate || role == .preCandidate else { return }
        role = .follower
    }
}
