import Bytes

/// The log as the engine sees it: the term of every entry, and the newest entries themselves.
///
/// Terms are kept as runs, so a million entries of one term cost one run. Committed entries that have left memory are read from disk when
/// a follower needs them.
public struct RaftLog: Sendable {
    /// Consecutive entries of one term.
    struct Run: Sendable, Equatable {
        let first: LogIndex
        let term: Term
    }

    /// The last position that the snapshot covers. The log knows its term, and nothing below it.
    public private(set) var base: LogPosition
    /// - Invariant: ascending in `first` and in `term`, the first one beginning behind `base`.
    private var runs: [Run] = []
    /// - Invariant: base.index <= lastIndex
    public private(set) var lastIndex: LogIndex

    /// The entries in memory, `entries[head]` being the one with index `windowFirst`.
    private var entries: [LogEntry] = []
    private var head = 0
    private(set) var windowByteCount = 0

    /// An empty log that continues after `base`.
    public init(base: LogPosition = .zero) {
        self.base = base
        lastIndex = base.index
    }

    /// The index of the first entry that is not compacted; `lastIndex + 1` when there is none.
    public var firstIndex: LogIndex { base.index + 1 }

    /// The lowest index still in memory; `lastIndex + 1` when none is.
    public var windowFirst: LogIndex { lastIndex + 1 - LogIndex(entries.count - head) }

    public var lastPosition: LogPosition { LogPosition(index: lastIndex, term: runs.last?.term ?? base.term) }

    /// The term of the entry at `index`; 0 for index 0 of a log that was never compacted, `nil` below `base` and beyond the end.
    /// - Complexity: O(log terms)
    public func term(at index: LogIndex) -> Term? {
        if index == base.index { return base.term }
        guard index > base.index, index <= lastIndex else { return nil }
        if let last = runs.last, index >= last.first { return last.term }
        return runs[max(0, runs.partitionPoint { $0.first > index } - 1)].term
    }

    public func matches(_ position: LogPosition) -> Bool { term(at: position.index) == position.term }

    /// The last position at which this log and one that holds `position` may agree: at or below `position.index`, with a term of at most
    /// `position.term` (thesis 3.5). `.zero` if that lies below `base`, where nothing is known.
    public func lastPossibleAgreement(with position: LogPosition) -> LogPosition {
        var index = min(position.index, lastIndex)
        while let term = term(at: index) {
            if term <= position.term { return LogPosition(index: index, term: term) }
            guard let run = runs.last(where: { $0.first <= index }) else { break }
            index = run.first - 1
        }
        return .zero
    }

    /// Records the term of an entry that recovery leaves on disk.
    public mutating func noteOnDisk(_ position: LogPosition) {
        invariant(entries.isEmpty, "entries on disk come before entries in memory")
        extendRuns(to: position)
    }

    public mutating func append(_ entry: LogEntry) {
        extendRuns(to: entry.position)
        entries.append(entry)
        windowByteCount += entry.byteCount
    }

    private mutating func extendRuns(to position: LogPosition) {
        invariant(position.index == lastIndex + 1, "entry \(position) after \(lastPosition) leaves a gap")
        if runs.last?.term != position.term {
            invariant(
                position.term >= lastPosition.term, "entry \(position) after \(lastPosition) lowers the term")
            runs.append(Run(first: position.index, term: position.term))
        }
        lastIndex = position.index
    }

    /// Drops every entry above `index`.
    /// - Precondition: `base.index <= index`
    public mutating func truncate(after index: LogIndex) {
        invariant(index >= base.index, "entry \(index + 1) is compacted (\(base)) and would be truncated")
        while lastIndex > index, entries.count > head {
            windowByteCount -= entries.removeLast().byteCount
            lastIndex -= 1
        }
        lastIndex = min(lastIndex, index)
        while let last = runs.last, last.first > index { runs.removeLast() }
    }

    /// The entry at `index`, if it is in memory.
    public func entry(at index: LogIndex) -> LogEntry? {
        guard index >= windowFirst, index <= lastIndex else { return nil }
        return entries[head + Int(index - windowFirst)]
    }

    /// Entries from `index` through `end`, as many as fit into `maxBytes` but one at least; `nil` when the first is no longer in
    /// memory.
    public func slice(from index: LogIndex, through end: LogIndex, maxBytes: Int) -> [LogEntry]? {
        guard index >= windowFirst else { return nil }
        let end = min(end, lastIndex)
        guard index <= end else { return [] }
        let start = head + Int(index - windowFirst)
        let limit = head + Int(end - windowFirst)
        var stop = start
        var byteCount = 0
        while stop <= limit, stop == start || byteCount + entries[stop].byteCount <= maxBytes {
            byteCount += entries[stop].byteCount
            stop += 1
        }
        return Array(entries[start..<stop])
    }

    /// Drops the oldest entries up to `index` from memory until the rest has at most `bytes`.
    public mutating func trim(through index: LogIndex, toByteCount bytes: Int) {
        while windowByteCount > bytes, head < entries.count, entries[head].index <= index { forgetFirst() }
        dropForgotten()
    }

    /// Drops everything up to `position`, which becomes the base.
    /// - Precondition: the log holds `position`.
    public mutating func compact(through position: LogPosition) {
        invariant(matches(position), "\(position) is compacted, and the log up to \(lastPosition) does not hold it")
        while head < entries.count, entries[head].index <= position.index { forgetFirst() }
        dropForgotten()
        let next = runs.firstIndex { $0.first > position.index + 1 } ?? runs.count
        if next > 0 {
            let last = runs[next - 1]
            runs.removeFirst(next)
            if position.index < lastIndex { runs.insert(Run(first: position.index + 1, term: last.term), at: 0) }
        }
        base = position
    }

    /// Drops all entries: the log continues after `position`.
    public mutating func reset(to position: LogPosition) { self = RaftLog(base: position) }

    /// Frees the payload of the oldest entry in memory.
    private mutating func forgetFirst() {
        windowByteCount -= entries[head].byteCount
        entries[head] = LogEntry(term: 0, index: 0, kind: .noop, payload: [])
        head += 1
    }

    /// Removes the slots of dropped entries once they are more than half: moving the rest is paid for by then.
    private mutating func dropForgotten() {
        guard head > entries.count / 2 else { return }
        entries.removeFirst(head)
        head = 0
    }
}
