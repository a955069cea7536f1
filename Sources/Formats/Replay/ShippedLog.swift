import Bytes
public import Raft

/// The segments that a repository has of one cluster. They can overlap, after a retry or a takeover.
public struct ShippedLog: Sendable {
    /// Entries of one chain without a gap.
    public struct Run: Sendable {
        public let chain: UInt64
        public let first: LogIndex
        public fileprivate(set) var end: RestorePoint
    }

    /// Both ascending.
    public let segments: [SegmentName]
    public private(set) var runs: [Run] = []
    /// By chain, pairs of segments that have an index in common.
    public private(set) var overlaps: [UInt64: [SegmentName]] = [:]

    public init(_ segments: some Sequence<SegmentName> = []) {
        self.segments = segments.sorted()
        var furthest: SegmentName?
        for segment in self.segments {
            invariant(segment.cluster == self.segments[0].cluster, "\(segment) is of another cluster")
            if let furthest, furthest.chain == segment.chain, furthest.indexes.overlaps(segment.indexes) {
                overlaps[segment.chain, default: []] += [furthest, segment]
            }
            defer { if runs.last?.end == segment.end { furthest = segment } }
            guard let run = runs.last, run.chain == segment.chain, segment.indexes.lowerBound <= run.end.revision + 1
            else {
                runs.append(Run(chain: segment.chain, first: segment.indexes.lowerBound, end: segment.end))
                continue
            }
            if segment.indexes.upperBound > run.end.revision { runs[runs.count - 1].end = segment.end }
        }
    }

    /// The logs of all clusters in a listing. Objects with other names are ignored.
    public static func all(in names: some Sequence<String>) -> [ClusterID: ShippedLog] {
        Dictionary(grouping: names.compactMap(SegmentName.init), by: \.cluster).mapValues(ShippedLog.init)
    }

    /// True if a segment is missing within a chain.
    public var hasHole: Bool { zip(runs, runs.dropFirst()).contains { $0.chain == $1.chain } }

    /// Without the segments that begin after the end of their chain in an earlier listing.
    public func limited(to earlier: ShippedLog) -> ShippedLog {
        let ends: [UInt64: LogIndex] = Dictionary(earlier.runs.map { ($0.chain, $0.end.revision) }) { $1 }
        return ShippedLog(segments.filter { $0.indexes.lowerBound <= ends[$0.chain] ?? 0 })
    }

    /// True if the timestamps show that a chain has not passed through this moment.
    public func contradicts(_ point: RestorePoint, in chain: UInt64) -> Bool {
        let place: Int = segments.partitionPoint { ($0.chain, $0.indexes.lowerBound) > (chain, point.revision) }
        let near: [SegmentName] = segments[..<place].suffix(8).filter { $0.chain == chain }
        let around: [SegmentName] = near.filter { $0.indexes.contains(point.revision) }
        let before = near.last { $0.end.revision <= point.revision }?.end ?? RestorePoint(revision: 0, time: 0)
        guard !around.contains(where: { $0.times.contains(point.time) }) else {
            // A step back of over a minute counts as a clock correction only if the log continues across it.
            let leadsOn =
                before.revision < point.revision && around.contains { $0.indexes.contains(before.revision + 1) }
            return !leadsOn && before.time > point.time + 60_000
        }
        return around.contains { 0 < $0.end.time && $0.end.time < point.time } || before.time > point.time
    }

    /// The last moment to which the log leads from a state; `nil` if it lacks the next entry.
    public func end(after revision: LogIndex, in chain: UInt64?) -> RestorePoint? {
        runs.first { $0.chain == chain && $0.first <= revision + 1 && revision < $0.end.revision }?.end
    }

    /// The segments to read from an entry on, up to the first gap.
    /// - Parameter excluded: those that are damaged.
    public func path(from index: LogIndex, in chain: UInt64?, without excluded: Set<SegmentName> = []) -> [SegmentName]
    {
        var path: [SegmentName] = []
        var next: LogIndex = index
        for segment in segments where segment.chain == chain && segment.indexes.contains(next) {
            guard !excluded.contains(segment) else { continue }
            path.append(segment)
            next = segment.indexes.upperBound + 1
        }
        return path
    }

    /// The first run that was shipped after an entry, and does not include it.
    public func run(after index: LogIndex, in chain: UInt64?, ignoring ignored: Set<UInt64>) -> Run? {
        runs.first { run in
            guard !ignored.contains(run.chain) else { return false }
            guard let chain else { return run.end.revision > index }
            return run.chain > chain || run.chain == chain && run.first > index
        }
    }
}
