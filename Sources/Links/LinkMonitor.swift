public import Raft

/// A node's links to the other members, and the time limits that follow from them:
/// docs/decisions/0050-slow-links.md.
public struct LinkMonitor: Sendable {
    /// The longest time that a write may wait for congested links.
    public static let maximumWaitMilliseconds: UInt64 = 30_000
    private static let pingMilliseconds: UInt64 = 1_000
    /// Shorter round trips count as a LAN, and longer ones lengthen no limit further.
    private static let distantMilliseconds: ClosedRange<UInt64> = 4...500

    /// Looked up.
    private var links: [InstanceID: Link] = [:]
    private var nextPing: Instant = .zero
    /// The time from which on ``update(_:now:)`` is due.
    public private(set) var nextUpdate: Instant = .zero
    public private(set) var roundTrips: RoundTrips = RoundTrips()
    /// True while this node's writes wait for slow transfers, whatever their cause. Time limits are then longer.
    public private(set) var isDelayed: Bool = false
    /// True while they wait for congested links: its own, or its leader's. Only then is overload rejected.
    public private(set) var isCongested: Bool = false

    public init() {}

    public subscript(instance: InstanceID?) -> Link? { instance.flatMap { links[$0] } }

    // MARK: Events

    /// - Returns: true if a round of pings is due, which then counts as sent.
    public mutating func takePingRound(now: Instant) -> Bool {
        guard now >= nextPing else { return false }
        nextPing = now.advanced(byMilliseconds: Self.pingMilliseconds)
        return true
    }

    /// - Parameter condition: `nil` if the ping has failed.
    /// - Returns: true if the member is to be pinged again at once, since its round trip is not known yet.
    public mutating func pingEnded(
        of instance: InstanceID, _ condition: MemberCondition?, sentAt: Instant, now: Instant
    )
        -> Bool
    {
        links[instance, default: Link()].pingEnded(condition, sentAt: sentAt, now: now)
        nextUpdate = now
        return condition != nil && links[instance]?.needsSamples == true
    }

    public mutating func noteSlowTransfer(with instance: InstanceID, isCongested: Bool, now: Instant) {
        links[instance, default: Link()].noteSlowTransfer(isCongested: isCongested, now: now)
        nextUpdate = now
    }

    public mutating func keep(_ members: [Member]) {
        links = links.filter { link in members.contains { $0.instance == link.key } }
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
