import Raft

/// The observations of one node: the times in which each member responded, and in which the cluster had a leader and
/// could tolerate a failure. ``Outages`` combines those of all members. Times are Unix times in milliseconds.
public struct Observations: Sendable {
    /// Raw values appear in `/raft/timeline`.
    public enum Subject: String, Sendable {
        case member, leader, tolerance
        /// Down while the health status is critical, although there is a leader.
        case service
    }

    /// A time in which a subject was up, or down.
    public struct Span: Sendable, Equatable {
        public let subject: Subject
        /// The member, or the leader if there is one; otherwise empty.
        public let name: String
        public let isUp: Bool
        public let start: UInt64
        /// `nil` while it lasts.
        public var end: UInt64?

        public init(_ subject: Subject, name: String, isUp: Bool, start: UInt64, end: UInt64? = nil) {
            self.subject = subject
            self.name = name
            self.isUp = isUp
            self.start = start
            self.end = end
        }
    }

    /// The present state of a subject.
    public struct Sighting: Sendable {
        let subject: Subject
        let name: String
        let isUp: Bool
        /// The time since the evidence, such as a member's last response.
        let ageMilliseconds: UInt64
        /// True if the subject should be up although this process has never seen it so, as after a restart.
        let isExpected: Bool

        public init(
            _ subject: Subject, name: String = "", isUp: Bool, ageMilliseconds: UInt64 = 0, isExpected: Bool = false
        ) {
            self.subject = subject
            self.name = name
            self.isUp = isUp
            self.ageMilliseconds = ageMilliseconds
            self.isExpected = isExpected
        }

        fileprivate var key: String { subject == .member ? "member \(name)" : subject.rawValue }
    }

    private struct OpenSpan {
        let key: String
        var span: Span
        /// The time of its latest evidence.
        var confirmed: UInt64
        /// True if its subject has not been up yet.
        let isInitial: Bool

        /// False while the subject may only be starting.
        var counts: Bool { !isInitial || confirmed - span.start >= Observations.startMilliseconds }
    }

    public static let intervalMilliseconds: UInt64 = 250
    public static let maximumSpans = 400
    /// After a longer time without a sighting this node was stalled, and knows nothing about that time.
    private static let stallMilliseconds: UInt64 = 1_500
    /// The time in which a node that starts finds a healthy cluster's leader and members.
    private static let startMilliseconds: UInt64 = 3_000

    private var closed: [Span] = []
    private var open: [OpenSpan] = []
    private var seenUp: Set<String> = []
    private var lastTime: UInt64 = 0

    public init() {}

    public var spans: [Span] { closed + open.filter(\.counts).map(\.span) }

    /// Records all that is known now. The span of a subject without a sighting ends.
    /// - Returns: true if ``spans`` has changed.
    public mutating func record(_ sightings: [Sighting], at time: UInt64) -> Bool {
        let isContinuous = (lastTime...lastTime + Self.stallMilliseconds).contains(time)
        lastTime = time
        var previous = open
        var ended = isContinuous ? [] : exchange(&previous, with: [])
        var hasBegun = false
        open = []
        for sighting in sightings where sighting.isUp || sighting.isExpected || seenUp.contains(sighting.key) {
            if sighting.isUp { seenUp.insert(sighting.key) }
            let evidence = sighting.isUp ? time - min(time, sighting.ageMilliseconds) : time
            var start = time
            if let place = previous.firstIndex(where: { $0.key == sighting.key }) {
                var last = previous.remove(at: place)
                if last.span.isUp == sighting.isUp, last.span.name == sighting.name {
                    let hasCounted = last.counts
                    last.confirmed = max(last.confirmed, evidence)
                    hasBegun = hasBegun || last.counts != hasCounted
                    open.append(last)
                    continue
                }
                // A member has been absent since its last response.
                if sighting.subject != .member || sighting.isUp { last.confirmed = max(last.span.start, evidence) }
                start = last.confirmed
                ended.append(last)
            }
            let span = Span(sighting.subject, name: sighting.name, isUp: sighting.isUp, start: start)
            let isInitial = !seenUp.contains(sighting.key)
            open.append(OpenSpan(key: sighting.key, span: span, confirmed: max(start, evidence), isInitial: isInitial))
            hasBegun = true
        }
        ended += previous
        for var last in ended where last.counts {
            last.span.end = last.confirmed
            closed.append(last.span)
        }
        closed.removeFirst(max(0, closed.count - Self.maximumSpans))
        return hasBegun || !ended.isEmpty
    }

    /// The member has left. One that joins under its name starts anew.
    public mutating func forget(member name: String) { seenUp.remove(Sighting(.member, name: name, isUp: true).key) }
}

extension ReplicaStatus {
    /// A node with a leader vouches for itself, so that an isolated member cannot report the others as failed.
    public var sightings: [Observations.Sighting] {
        guard !isRemoved, !peers.isEmpty else { return [] }
        // A cluster gets its ID with its first leader, and tolerates a failure only with three voters.
        let isFormed = clusterID != .none && lastLogIndex > 0
        var sightings = [
            Observations.Sighting(.leader, name: leaderID ?? "", isUp: leaderID != nil, isExpected: isFormed)
        ]
        if leaderID != nil {
            sightings.append(.init(.member, name: nodeID, isUp: true))
            sightings.append(.init(.tolerance, isUp: faultTolerance > 0, isExpected: configuration.voters.count >= 3))
        }
        for peer in peers {
            guard let (isUp, age) = peer.presence else { continue }
            let hasRun = isFormed && configuration.member(calledBy: peer.name)?.instance != nil
            sightings.append(.init(.member, name: peer.name, isUp: isUp, ageMilliseconds: age, isExpected: hasRun))
        }
        return sightings
    }
}
