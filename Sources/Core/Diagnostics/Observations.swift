/// The observations of one node: the times in which each member responded, and in which the cluster had a leader and
/// could tolerate a failure. ``Outages`` combines those of all members. Times are Unix times in milliseconds.
public struct Observations: Sendable {
    /// Raw values appear in `/raft/timeline`.
    public enum Subject: String, Sendable { case member, leader, tolerance }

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

        public init(_ subject: Subject, name: String = "", isUp: Bool, ageMilliseconds: UInt64 = 0) {
            self.subject = subject
            self.name = name
            self.isUp = isUp
            self.ageMilliseconds = ageMilliseconds
        }

        fileprivate var key: String { subject == .member ? "member \(name)" : subject.rawValue }
    }

    public static let intervalMilliseconds: UInt64 = 250
    public static let maximumSpans = 400
    /// After a longer time without a sighting this node was stalled, and knows nothing about that time.
    private static let stallMilliseconds: UInt64 = 1_500

    private var closed: [Span] = []
    /// With the time of its latest evidence.
    private var open: [(key: String, span: Span, confirmed: UInt64)] = []
    /// A subject that has not been up yet is starting, which is no outage.
    private var seenUp: Set<String> = []
    private var lastTime: UInt64 = 0

    public init() {}

    public var spans: [Span] { closed + open.map(\.span) }

    /// Records all that is known now. The span of a subject without a sighting ends.
    /// - Returns: true if ``spans`` has changed.
    public mutating func record(_ sightings: [Sighting], at time: UInt64) -> Bool {
        let isContinuous = (lastTime...lastTime + Self.stallMilliseconds).contains(time)
        lastTime = time
        var previous = open
        var ended = isContinuous ? [] : exchange(&previous, with: [])
        var hasBegun = false
        open = []
        for sighting in sightings where sighting.isUp || seenUp.contains(sighting.key) {
            seenUp.insert(sighting.key)
            let evidence = sighting.isUp ? time - min(time, sighting.ageMilliseconds) : time
            var start = time
            if let place = previous.firstIndex(where: { $0.key == sighting.key }) {
                var last = previous.remove(at: place)
                if last.span.isUp == sighting.isUp, last.span.name == sighting.name {
                    open.append((last.key, last.span, max(last.confirmed, evidence)))
                    continue
                }
                // A member has been absent since its last response.
                if sighting.subject != .member || sighting.isUp { last.confirmed = max(last.span.start, evidence) }
                start = last.confirmed
                ended.append(last)
            }
            let span = Span(sighting.subject, name: sighting.name, isUp: sighting.isUp, start: start)
            open.append((sighting.key, span, max(start, evidence)))
            hasBegun = true
        }
        ended += previous
        for var last in ended {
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
        var sightings = [Observations.Sighting(.leader, name: leaderID ?? "", isUp: leaderID != nil)]
        if leaderID != nil {
            sightings += [.init(.member, name: nodeID, isUp: true), .init(.tolerance, isUp: faultTolerance > 0)]
        }
        for peer in peers {
            guard let age = peer.silentMilliseconds else { continue }
            sightings.append(.init(.member, name: peer.name, isUp: !peer.isFailing, ageMilliseconds: age))
        }
        return sightings
    }
}
