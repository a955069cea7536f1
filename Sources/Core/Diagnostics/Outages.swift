import Bytes

/// The outages that follow from the ``Observations`` of all members. A subject was down while some member saw it down,
/// and none saw it up. Times are Unix times in milliseconds; `UInt64.max` is the end of what still lasts.
public struct Outages {
    /// A clean stop is announced at most this long before the member's last response, or a ping's interval after it.
    private static let announcementMilliseconds: (before: UInt64, after: UInt64) = (10_000, 2_000)
    /// A new leader needs a moment to learn which voters respond.
    private static let shortestIntoleranceMilliseconds: UInt64 = 1_000
    /// An older absence is not the cause of a loss of fault tolerance.
    private static let detectionMilliseconds: UInt64 = 10_000
    /// The difference between two nodes' times of one event.
    private static let slackMilliseconds: UInt64 = 100

    private let spans: [Observations.Span]

    public init(_ spans: [Observations.Span]) { self.spans = spans }

    public var withoutLeader: [Range<UInt64>] { downtimes(in: spans.filter { $0.subject == .leader }) }

    public var withoutService: [Range<UInt64>] { downtimes(in: spans.filter { $0.subject == .service }) }

    /// The leader notices the loss of a voter only after a timeout, so a period begins with the absence that explains it.
    public var withoutTolerance: [Range<UInt64>] {
        let absences = members.flatMap { downtimes(in: $0.spans) }
        var periods: [Range<UInt64>] = []
        for period in downtimes(in: spans.filter { $0.subject == .tolerance }) {
            let cause = absences.filter { $0.contains(period.lowerBound) }.map(\.lowerBound)
                .filter { period.lowerBound - $0 <= Self.detectionMilliseconds }.max()
            periods.append(max(cause ?? period.lowerBound, periods.last?.upperBound ?? 0)..<period.upperBound)
        }
        return periods.filter { $0.upperBound - $0.lowerBound >= Self.shortestIntoleranceMilliseconds }
    }

    private var members: [(name: String, spans: [Observations.Span])] {
        Dictionary(grouping: spans.filter { $0.subject == .member }, by: \.name).map { ($0.key, $0.value) }
            .sorted { $0.name < $1.name }
    }

    /// The failures and returns of members.
    /// - Parameter stops: the announcements of clean stops. Each explains one absence.
    public func marks(stops: [Timeline.Mark]) -> [Timeline.Mark] {
        var marks: [Timeline.Mark] = []
        for (name, own) in members {
            var unexplained = stops.filter { $0.member == name }.map(\.time)
            for absence in downtimes(in: own) {
                let (start, end) = (absence.lowerBound, absence.upperBound)
                let (before, after) = Self.announcementMilliseconds
                let isAnnounced = unexplained.contains { $0 + before >= start && $0 <= min(start + after, end) }
                unexplained.removeAll { $0 <= end }
                if !isAnnounced {
                    let who = leads(name, at: start) ? "\(name), the leader," : name
                    // Observers that have started since cannot know when it stopped.
                    let wasSeen = own.contains { $0.isUp && $0.start <= start }
                    let message = wasSeen ? "\(who) stopped responding" : "\(name) did not respond"
                    marks.append(mark("failed", name, at: start, message))
                }
                // An absence also ends with a removal, or with the last observer.
                guard own.contains(where: { $0.isUp && $0.start == end }) else { continue }
                let duration = Printable.duration(seconds: max(1, (Double(end - start) / 1_000).rounded()))
                marks.append(mark("returned", name, at: end, "\(name) responds again after \(duration)"))
            }
        }
        return marks
    }

    private func mark(_ kind: String, _ member: String, at time: UInt64, _ message: String) -> Timeline.Mark {
        Timeline.Mark(id: "\(kind)-\(member)-\(time)", time: time, kind: kind, member: member, message: message)
    }

    private func leads(_ name: String, at time: UInt64) -> Bool {
        spans.contains {
            $0.subject == .leader && $0.name == name && $0.start <= time
                && time - min(time, Self.slackMilliseconds) <= $0.end ?? .max
        }
    }

    /// In ascending order.
    private func downtimes(in spans: [Observations.Span]) -> [Range<UInt64>] {
        var changes: [UInt64: (up: Int, down: Int)] = [:]
        for span in spans {
            for (time, step) in [(span.start, 1), (span.end ?? .max, -1)] {
                changes[time, default: (0, 0)].up += span.isUp ? step : 0
                changes[time, default: (0, 0)].down += span.isUp ? 0 : step
            }
        }
        var (up, down) = (0, 0)
        var start: UInt64?
        var downtimes: [Range<UInt64>] = []
        for (time, change) in changes.sorted(by: { $0.key < $1.key }) {
            up += change.up
            down += change.down
            if down > 0, up == 0 {
                start = start ?? time
            } else if let start = start.take() {
                downtimes.append(start..<time)
            }
        }
        return downtimes
    }
}
