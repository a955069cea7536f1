import Bytes
public import PeerProtocol
public import Raft

/// A node's links to the other members, and the time limits that follow from them:
/// docs/internals/replication.md#slow-links.
public struct LinkMonitor: Sendable {
    /// The longest time that a write may wait for congested links.
    public static let maximumWaitMilliseconds: UInt64 = 30_000
    /// The interval of pings: normally, and after a failure.
    private static let pingMilliseconds: (normal: UInt64, urgent: UInt64) = (1_000, 250)
    /// The interval of checks between the leader and the voters while nothing fails.
    private static let routineCheckMilliseconds: UInt64 = 7_000
    /// The time after a failure in which all links are checked.
    private static let suspicionMilliseconds: UInt64 = 3_000
    /// Shorter round trips count as a LAN, and longer ones lengthen no limit further.
    private static let distantMilliseconds: ClosedRange<UInt64> = 4...500

    /// Never iterated.
    private var links: [InstanceID: Link] = [:]
    private var lastPing: Instant?
    private var nextRoutineCheck = Instant.zero
    private var suspicionEnd = Instant.zero
    /// The time from which on ``update(_:now:)`` is due.
    public private(set) var nextUpdate: Instant = .zero
    public private(set) var roundTrips: RoundTrips = RoundTrips()
    /// True while this node's writes wait for slow transfers, whatever their cause. Time limits are then longer.
    public private(set) var isDelayed: Bool = false
    /// True while they wait for congested links: its own, or its leader's. Only then is overload rejected.
    public private(set) var isCongested: Bool = false
    public var readers = Readers()

    public init() {}

    public subscript(instance: InstanceID?) -> Link? { instance.flatMap { links[$0] } }

    // MARK: Events

    /// - Returns: true if a round of pings is due, which then counts as sent.
    public mutating func takePingRound(now: Instant) -> Bool {
        let interval = isCheckingAll(now: now) ? Self.pingMilliseconds.urgent : Self.pingMilliseconds.normal
        if let lastPing, now.milliseconds(since: lastPing) < interval { return false }
        lastPing = now
        return true
    }

    /// - Parameter condition: `nil` if the ping has failed, for the reason `failure`.
    /// - Returns: true if the member is to be pinged again at once, since its round trip is not known yet.
    public mutating func pingEnded(
        of instance: InstanceID, _ condition: MemberCondition?, failure: String?, sentAt: Instant, now: Instant
    )
        -> Bool
    {
        invariant((condition == nil) != (failure == nil), "a ping has either a response or a failure")
        links[instance, default: Link()].pingEnded(condition, sentAt: sentAt, now: now)
        links[instance]?.health.pingEnded(failure: failure, now: now)
        nextUpdate = now
        return condition != nil && links[instance]?.needsSamples == true
    }

    public mutating func notePing(from instance: InstanceID, now: Instant) {
        links[instance]?.health.notePing(now: now)
    }

    public mutating func noteSlowTransfer(with instance: InstanceID, isCongested: Bool, now: Instant) {
        links[instance, default: Link()].noteSlowTransfer(isCongested: isCongested, now: now)
        nextUpdate = now
    }

    public mutating func keep(_ members: [Member]) {
        links = links.filter { link in members.contains { $0.instance == link.key } }
        readers.keep(members)
    }

    /// Derives ``roundTrips``, ``isDelayed`` and ``isCongested``.
    public mutating func update(_ raft: borrowing Raft, now: Instant) {
        nextUpdate = now.advanced(byMilliseconds: PeerTimeouts.sampleMilliseconds)
        let leader: InstanceID? = raft.leader?.instance
        let others: [Member] = raft.configuration.members.filter { $0.instance != raft.identity.instance }
        roundTrips.longest = Self.distance(others.compactMap { self[$0.instance]?.roundTripMicroseconds }.max())
        let electors: [UInt32] = others.compactMap { member in
            guard !member.isLearner, member.instance != leader, let link = self[member.instance] else { return nil }
            return link.condition(now: now) == nil ? nil : link.roundTripMicroseconds
        }
        // The leader that has just failed still has a recent response, so the last value stays during an election.
        if leader != nil {
            let nearest: ArraySlice<UInt32> = electors.sorted().prefix(max(0, raft.configuration.quorum - 1))
            roundTrips.election = Self.distance(nearest.last)
        }
        isDelayed = blocksWrites(raft, others, now: now) { $0.isDelayed(now: now) }
        isCongested = isDelayed && blocksWrites(raft, others, now: now) { $0.isCongested(now: now) }
    }

    /// True if this node's writes cannot commit without a link that `isSlow`.
    private func blocksWrites(_ raft: borrowing Raft, _ others: [Member], now: Instant, isSlow: (Link) -> Bool) -> Bool
    {
        guard raft.isLeader else {
            guard let link = self[raft.leader?.instance] else { return false }
            return isSlow(link) || link.condition(now: now)?.isCongested == true
        }
        var slow = 0
        var clear = 1
        for voter in others where !voter.isLearner && !raft.isSilent(voter.number, now: now) {
            if self[voter.instance].map(isSlow) == true { slow += 1 } else { clear += 1 }
        }
        return slow > 0 && clear < raft.configuration.quorum
    }

    private static func distance(_ microseconds: UInt32?) -> UInt64 {
        let milliseconds: UInt64 = UInt64(microseconds ?? 0) / 1000
        return milliseconds < distantMilliseconds.lowerBound ? 0 : min(milliseconds, distantMilliseconds.upperBound)
    }

    // MARK: Checks

    /// Something has failed for which a link may be the cause.
    public mutating func suspect(now: Instant) {
        suspicionEnd = now.advanced(byMilliseconds: Self.suspicionMilliseconds)
    }

    private func isCheckingAll(now: Instant) -> Bool {
        now < suspicionEnd || links.values.contains { $0.condition(now: now)?.links.requestsChecks == true }
    }

    /// The members to check in this round of pings. Each result goes to ``checkEnded(of:failure:now:)``.
    /// - Parameter voters: those that know checks.
    public mutating func takeChecks(of voters: [Member], leader: InstanceID?, isLeader: Bool, now: Instant) -> [Member]
    {
        if leader == nil && !links.isEmpty || self[leader]?.health.isFailing == true { suspect(now: now) }
        for instance in links.keys where !voters.contains(where: { $0.instance == instance }) {
            links[instance]?.health.forgetChecks()
        }
        let checksAll = isCheckingAll(now: now)
        guard checksAll || now >= nextRoutineCheck else { return [] }
        nextRoutineCheck = now.advanced(byMilliseconds: Self.routineCheckMilliseconds)
        return voters.filter { voter in
            guard let instance = voter.instance, checksAll || isLeader || instance == leader else { return false }
            return links[instance]?.health.beginCheck(now: now) ?? false
        }
    }

    public mutating func checkEnded(of instance: InstanceID, failure: String?, now: Instant) {
        links[instance]?.health.checkEnded(failure: failure, now: now)
        if failure != nil { suspect(now: now) }
    }

    /// This node's account of its links, for the response to a ping.
    public func report(_ raft: borrowing Raft, to requester: InstanceID?, now: Instant) -> LinkReport {
        let own = raft.identity.instance
        let others = raft.configuration.voters.filter { $0.instance != own }.map { self[$0.instance] }
        var report = LinkReport()
        report.requestsChecks = now < suspicionEnd
        report.reachesRequester = self[requester].map { !$0.health.isFailing || $0.isDelayed(now: now) } ?? true
        report.hasWorkingDisk = raft.storage == .healthy
        report.unreachedVoters = UInt32(others.count { $0?.isUsable(now: now) != true })
        if isCheckingAll(now: now) {
            report.unverifiedVoters = UInt32(others.count { $0?.isVerified(now: now) != true })
        }
        return report
    }

    // MARK: Consequences

    /// The round trip that a commit would take if this node led; `nil` unless it reaches a majority of the voters.
    public func quorumRoundTripMicroseconds(in configuration: Configuration, now: Instant) -> UInt32? {
        let reached: [UInt32] = configuration.voters.compactMap { voter in
            self[voter.instance].flatMap { $0.condition(now: now) == nil ? nil : $0.roundTripMicroseconds }
        }
        return ([0] + reached.sorted()).dropFirst(max(0, configuration.quorum - 1)).first
    }

    /// The time by which the deadline of a client's read is extended.
    public var readExtensionMilliseconds: UInt64 { PeerTimeouts.roundTrips * roundTrips.longest }

    /// The same for a write, which may wait behind large ones.
    public var writeExtensionMilliseconds: UInt64 {
        isDelayed ? Self.maximumWaitMilliseconds : readExtensionMilliseconds
    }

    /// The time by which the limit of a connection is extended at present.
    /// - Parameter channel: `nil` for other connections to a member.
    public func timeoutExtension(for channel: Channel?, to instance: InstanceID?, now: Instant) -> UInt64 {
        if isDelayed, channel == .propose || channel == .proposeLarge { return Self.maximumWaitMilliseconds }
        return self[instance]?.isDelayed(now: now) == true ? Link.congestionMilliseconds : 0
    }
}
