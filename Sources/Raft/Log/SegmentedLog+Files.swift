import Bytes

/// The offsets and sizes that appends and recovery keep.
extension SegmentedLog {
    /// The segment with `header` is the newest now.
    mutating func begin(_ header: SegmentHeader, fileSize: UInt64) {
        if let tail { older.append(Older(number: tail.number, size: tail.fileSize)) }
        tail = Tail(
            number: header.number, path: SegmentName.path(ofSegment: header.number), end: SegmentHeader.size,
            fileSize: fileSize, limit: nil)
        segments.append(
            Segment(
                number: header.number, firstIndex: header.firstIndex, seed: header.seed,
                lastIndex: header.firstIndex - 1, end: SegmentHeader.size))
    }

    /// A batch of `length` bytes follows in the newest segment.
    mutating func note(_ entries: ArraySlice<LogEntry>, length: UInt64) {
        guard var tail, let place = segments.indices.last else { invariantFailure("a batch lies in a segment") }
        for entry in entries {
            invariant(
                entry.index == lastPosition.index + 1 && entry.term >= lastPosition.term,
                "entry \(entry.position) does not continue a log that ends at \(lastPosition)")
            lastPosition = entry.position
        }
        if let first = entries.first {
            let lastMark = segments[place].marks.last
            if lastMark == nil || tail.end - (lastMark?.offset ?? 0) >= Self.markDistance {
                segments[place].marks.append(Mark(firstIndex: first.index, offset: tail.end))
            }
        }
        tail.end += length
        tail.fileSize = max(tail.fileSize, tail.end)
        segments[place].end = tail.end
        segments[place].lastIndex = lastPosition.index
        self.tail = tail
        nextBatch += 1
        isUnsealed = !entries.isEmpty
    }

    /// Drops what leads to entries above `index`.
    mutating func forget(after index: LogIndex) {
        while let last = segments.last, last.firstIndex > index { segments.removeLast() }
        guard let place = segments.indices.last else { return }
        segments[place].lastIndex = min(segments[place].lastIndex, index)
        segments[place].marks.removeAll { $0.firstIndex > index }
    }
}

/// The next segment file, made ahead.
extension SegmentedLog {
    /// A zero-filled file made ahead.
    enum Preparation: Sendable {
        case none
        case underWay(path: String)
        case ready(path: String)
    }

    /// Makes the next segment file ahead, so that no append waits for the zeros.
    /// - Returns: the operations, which may run beside appends; then comes `preparationFinished()`, or `preparationFailed()` for want
    ///   of space. `nil` if a file is ready or being made.
    public mutating func preparation() -> [DiskOperation]? {
        guard case .none = nextFile else { return nil }
        let path = newFilePath()
        nextFile = .underWay(path: path)
        return [
            .create(path: path),
            .writeZeros(path: path, offset: 0, count: settings.segmentSize),
            .sync(path: path),
        ]
    }

    /// The operations of the last `preparation()` are done.
    public mutating func preparationFinished() {
        guard case .underWay(let path) = nextFile else { invariantFailure("no segment is being prepared") }
        nextFile = .ready(path: path)
        leaveGrowingTail()
    }

    /// The operations of the last `preparation()` could not be done for want of space.
    /// - Returns: the operations that remove the file, if the first operation was done. The next `preparation()` makes another one.
    public mutating func preparationFailed() -> [DiskOperation] {
        guard case .underWay(let path) = nextFile else { invariantFailure("no segment is being prepared") }
        nextFile = .none
        return [.remove(path: path)]
    }

    /// The number of bytes that the next appends may write without asking the file system for space: the rest of a zero-filled segment,
    /// or the zero-filled one behind it. Not the sum, since a batch that does not fit into the one goes into the other.
    ///
    /// A file that grows offers nothing, nor does a prepared one to an entry that is larger than a segment.
    public var room: UInt64 {
        var rest: UInt64 = 0
        if let tail, let limit = tail.limit, tail.fileSize >= limit { rest = limit - tail.end }
        guard case .ready = nextFile else { return rest }
        return max(rest, settings.segmentSize - SegmentHeader.size)
    }

    /// A file that grows with every batch costs a journal commit with every sync (docs/internals/storage.md#the-log):
    /// the log goes on in the prepared one.
    private mutating func leaveGrowingTail() {
        if let tail, tail.fileSize == tail.end { self.tail?.limit = nil }
    }

    /// The name of a file that may become a segment.
    mutating func newFilePath() -> String {
        preparedFiles += 1
        return SegmentName.path(ofPrepared: preparedFiles)
    }
}

/// Compaction: segment files that a snapshot covers are removed.
extension SegmentedLog {
    /// Removes the segments all of whose entries are at or below `index`, the last one excepted.
    ///
    /// The order of the removals does not matter to a crash: a start takes the run of numbers that ends with the last segment, and
    /// removes the others.
    /// - Precondition: a snapshot of `index` or above is durable; no operations of an append, a seal or a reset are under way.
    /// - Returns: the operations, which may run beside appends; empty if no segment can go.
    /// - Complexity: O(segments)
    public mutating func compact(through index: LogIndex) -> [DiskOperation] {
        guard let kept = segments.first(where: { $0.lastIndex > index }) ?? segments.last else { return [] }
        return removeSegments(below: kept.number)
    }

    /// Makes everything in the log void; it continues after `position`, the end of a received snapshot.
    ///
    /// The new segment, with an empty batch, is durable before the old ones are removed.
    /// - Precondition: a received snapshot of `position` is durable under its name; `clusterID` is known.
    /// - Returns: the operations, in order.
    public mutating func reset(to position: LogPosition, commitIndex: LogIndex) -> [DiskOperation] {
        invariant(position.index > 0, "a snapshot holds an entry at least")
        segments = []
        lastPosition = position
        inFlight = nil
        var operations: [DiskOperation] = []
        startSegment([], length: BatchHeader.size, commitIndex: commitIndex, into: &operations)
        note([], length: UInt64(BatchHeader.size))
        guard let segment = segments.last else { invariantFailure("a batch lies in a segment") }
        return operations + removeSegments(below: segment.number)
    }

    /// Makes the next batch or seal begin a new segment.
    /// - Returns: false, with nothing changed, if no file is prepared for it.
    public mutating func closeSegment() -> Bool {
        guard case .ready = nextFile else { return false }
        tail?.limit = nil
        isUnsealed = true
        return true
    }

    /// The index that a snapshot must cover so that all files with entries up to `index` can be removed; `nil` while the
    /// last segment is among them.
    public func endOfClosedSegment(containing index: LogIndex) -> LogIndex? {
        segments.first { $0.firstIndex > index }.map { $0.firstIndex - 1 }
    }

    /// True if a file has entries up to `index`, or is left before the first segment with void entries.
    public func hasFiles(through index: LogIndex) -> Bool {
        firstIndex <= index || older.first?.number ?? .max < segments.first?.number ?? .max
    }

    /// The number of segments that a snapshot of `index` covers.
    /// - Complexity: O(segments)
    public func segmentCount(through index: LogIndex) -> Int {
        segments.dropLast().count { $0.lastIndex <= index }
    }

    /// About the size of the entries behind `index` in the log, in bytes.
    /// - Complexity: O(segments + log offsets kept of one)
    public func bytes(after index: LogIndex) -> UInt64 {
        var bytes: UInt64 = 0
        for segment in segments.reversed() where segment.lastIndex > index {
            let next = segment.marks.partitionPoint { $0.firstIndex > index + 1 }
            bytes += segment.end - (next == 0 ? SegmentHeader.size : segment.marks[next - 1].offset)
        }
        return bytes
    }

    /// True while the file of `read` exists: it may have been removed since the read was planned.
    public func holds(_ read: LogRead) -> Bool {
        read.segment == tail?.number || older.contains { $0.number == read.segment }
    }

    private mutating func removeSegments(below number: UInt64) -> [DiskOperation] {
        let removed = older.prefix { $0.number < number }
        guard !removed.isEmpty else { return [] }
        older.removeFirst(removed.count)
        segments.removeAll { $0.number < number }
        return removed.map { .remove(path: SegmentName.path(ofSegment: $0.number)) }
            + [.syncDirectory(path: SegmentName.directory)]
    }
}
