public import PeerProtocol
public import Raft

/// A node's measurements of its link to one member.
public struct Link: Sendable {
    /// The round trip is the least of the last samples, so that load does not inflate it. Fewer than the minimum say
    /// nothing, since the first ones include handshakes.
    static let sampleCount: ClosedRange<Int> = 3...10
    /// The time for which a link counts as delayed or congested after a slow transfer has advanced.
    static let congestionMilliseconds: UInt64 = 2_000
    /// The time for which the response to a ping is current.
    private static let conditionMilliseconds: UInt64 = 3_000
    /// A link is saturated once it was congested in most samples for some seconds. Each report adds an interval to its
    /// score, which decays at half that rate.
    private static let saturationScore: ClosedRange<UInt64> = 1_500...2_000

    public internal(set) var health = LinkHealth()
    /// In microseconds, the newest last.
    private var samples: [UInt32] = []
    private var nextSample = Instant.zero
    private var response: (condition: MemberCondition, at: Instant)?
    private var delayedAt: Instant?
    private var congestedAt: Instant?
    private var score: (value: UInt64, at: Instant) = (0, .zero)

    /// The last known round trip, also of a member that no longer responds.
    public var roundTripMicroseconds: UInt32? { needsSamples ? nil : samples.min() }

    var needsSamples: Bool { samples.count < Self.sampleCount.lowerBound }

    /// `nil` unless the member has responded lately.
    public func condition(now: Instant) -> MemberCondition? {
        response.flatMap { now.milliseconds(since: $0.at) < Self.conditionMilliseconds ? $0.condition : nil }
    }

    /// True if a transfer is slow, because of the link or of a busy process.
    public func isDelayed(now: Instant) -> Bool {
        delayedAt.map { now.milliseconds(since: $0) < Self.congestionMilliseconds } ?? false
    }

    /// False if it fails in either direction. Pings and checks may time out behind a transfer that is advancing.
    func isUsable(now: Instant) -> Bool {
        isDelayed(now: now) || !health.isFailing && condition(now: now)?.links.reachesRequester != false
    }

    /// True if this node could replicate to the member, by a recent check.
    func isVerified(now: Instant) -> Bool {
        isUsable(now: now) && health.hasPassedCheck(now: now) && condition(now: now)?.links.hasWorkingDisk == true
    }

    /// True if this node sends more than the link carries.
    public func isCongested(now: Instant) -> Bool {
        congestedAt.map { now.milliseconds(since: $0) < Self.congestionMilliseconds } ?? false
    }

    /// True if it was delayed in the last half minute. Catching up again by a snapshot would be expensive.
    public func isSlow(now: Instant) -> Bool { delayedAt.map { now.milliseconds(since: $0) < 30_000 } ?? false }

    public func isSaturated(now: Instant) -> Bool { score(at: now) >= Self.saturationScore.lowerBound }

    private func score(at now: Instant) -> UInt64 {
        score.value - min(score.value, now.milliseconds(since: score.at) / 2)
    }

    /// - Parameter condition: `nil` if the ping has failed.
    mutating func pingEnded(_ condition: MemberCondition?, sentAt: Instant, now: Instant) {
        response = condition.map { ($0, now) }
        // A queue of this cluster's own making is no distance.
        guard condition != nil, needsSamples || !isDelayed(now: now) else { return }
        // More frequent pings must not shorten the period that the samples cover.
        guard needsSamples || sentAt >= nextSample else { return }
        nextSample = sentAt.advanced(byMilliseconds: 900)
        samples.append(UInt32(clamping: now.nanoseconds(since: sentAt) / 1000))
        if samples.count > Self.sampleCount.upperBound { samples.removeFirst() }
    }

    mutating func noteSlowTransfer(isCongested: Bool, now: Instant) {
        delayedAt = now
        guard isCongested else { return }
        // Several connections may report the same interval.
        let gain: UInt64 = min(PeerTimeouts.sampleMilliseconds, now.milliseconds(since: congestedAt ?? .zero))
        score = (min(Self.saturationScore.upperBound, score(at: now) + gain), now)
        congestedAt = now
    }
}
