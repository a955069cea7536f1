import Bytes

/// Whole batches of one segment file, to be read for a follower that lags behind memory.
public struct LogRead: Sendable, Equatable {
    /// The file, relative to the data directory.
    public let path: String
    public let offset: UInt64
    /// The number of bytes to read.
    public let count: Int
    /// The first entry that is wanted; the batches may hold others before it.
    public let firstIndex: LogIndex
    let segment: UInt64
}

/// Entries that lie on disk.
extension SegmentedLog {
    /// The place of the entries from `index` on, as far as one read should go: in one segment, about `maxBytes`, but at least the batch
    /// that holds `index`. Operations that may still be under way are left out, unless `index` is in them.
    /// - Precondition: the entry at `index` is durable.
    /// - Returns: `nil` if the log does not hold `index`.
    /// - Complexity: O(log segments + log offsets kept of one, and the offsets of `maxBytes`)
    public func read(from index: LogIndex, maxBytes: Int) -> LogRead? {
        guard index >= firstIndex, index <= lastPosition.index else { return nil }
        let segment = segments[segments.partitionPoint { $0.firstIndex > index } - 1]
        let next = segment.marks.partitionPoint { $0.firstIndex > index }
        invariant(next > 0, "every entry of a segment lies behind its first offset")
        let start = segment.marks[next - 1].offset
        var end = segment.end
        if next < segment.marks.count, end - start > UInt64(maxBytes) {
            var last = next
            while last + 1 < segment.marks.count, segment.marks[last + 1].offset - start <= UInt64(maxBytes) {
                last += 1
            }
            end = segment.marks[last].offset
        }
        if let inFlight, inFlight.segment == segment.number, inFlight.firstIndex > index {
            end = min(end, inFlight.offset)
        }
        return LogRead(
            path: SegmentName.path(ofSegment: segment.number), offset: start, count: Int(end - start),
            firstIndex: index,
            segment: segment.number)
    }

    /// The entries of `read` from `read.firstIndex` on, dense; fewer or none when the log was truncated meanwhile.
    /// - Parameter bytes: the `read.count` bytes that were read.
    /// - Throws: the place at which the bytes are damaged.
    public func entries(of read: LogRead, bytes: [UInt8]) throws(CorruptionError) -> [LogEntry] {
        let place = segments.partitionPoint { $0.number >= read.segment }
        guard place < segments.count, segments[place].number == read.segment else { return [] }
        let segment = segments[place]
        var wanted: [LogEntry] = []
        var position = 0
        while position < read.count {
            let offset = read.offset + UInt64(position)
            guard let header = BatchHeader(bytes, at: position, seed: segment.seed),
                position + header.length <= bytes.count
            else {
                throw CorruptionError(
                    path: read.path, offset: offset, reason: "a batch that was read here before is missing")
            }
            do throws(Batch.Damage) {
                let entries = try Batch.decode(header, in: bytes, at: position)
                wanted += entries.lazy.filter { $0.index >= read.firstIndex && $0.index <= segment.lastIndex }
            } catch {
                throw error.corruption(path: read.path, batchOffset: offset)
            }
            position += header.length
        }
        return wanted
    }
}

extension Batch.Damage {
    func corruption(path: String, batchOffset: UInt64) -> CorruptionError {
        switch self {
        case .torn(let offset, let reason), .invalid(let offset, let reason):
            CorruptionError(path: path, offset: batchOffset + UInt64(offset), reason: reason)
        }
    }
}
