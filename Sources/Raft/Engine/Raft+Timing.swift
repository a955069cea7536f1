// Time limits on distant and congested links: docs/internals/replication.md#slow-links. Safety depends on none of them.

/// The measured round trips that lengthen the engine's time limits, in milliseconds. Both are 0 on a LAN.
public struct RoundTrips: Sendable, Equatable {
    /// To the nearest majority without the leader.
    public var election: UInt64
    /// To the most distant member.
    public var longest: UInt64

    public init(election: UInt64 = 0, longest: UInt64 = 0) {
        self.election = election
        self.longest = longest
    }

    public var isDistant: Bool { longest > 0 }

    /// The least time between two pipelined messages, so that a dozen of them span a round trip.
    public var pauseMilliseconds: UInt64 { max(2, longest / 12) }
}

extension Raft {
    /// The time within which a member must have responded to count as up to date.
    var contactMilliseconds: UInt64 { settings.electionTimeoutMinMilliseconds + 2 * roundTrips.longest }

    /// The time without a response after which a member is silent, or a step that needs it has failed.
    public var silenceMilliseconds: UInt64 { settings.electionTimeoutMaxMilliseconds + 4 * roundTrips.longest }

    /// A full link drops heartbeats, and TCP takes longer than an election timeout to resend them. So silence is excused
    /// while data crosses the link, up to a limit: the kernel of a frozen process still sends and receives.
    mutating func noteCongestion(with instance: InstanceID, now: Instant) {
        let timeout: UInt64 = settings.electionTimeoutMaxMilliseconds
        func graceEnd(after contact: Instant) -> Instant {
            min(now.advanced(byMilliseconds: 3 * timeout), contact.advanced(byMilliseconds: 5 * timeout))
        }
        if let slot = progress.firstIndex(where: { $0.instance == instance }) {
            progress[slot].graceEnd = graceEnd(after: progress[slot].lastContact)
        } else if role == .follower, leader?.instance == instance, let leaderContact {
            leaderGraceEnd = graceEnd(after: leaderContact)
        }
    }

    /// True while this follower excuses its leader's silence.
    func excusesLeader(now: Instant) -> Bool { leader != nil && now < leaderGraceEnd }
}
