import Bytes

extension SessionLog {
    /// A reference to archived entries.
    struct Span: Sendable {
        /// The memory of a span, in bytes.
        static let overhead: Int = 48

        let id: ArchivedBlock.ID
        let indexes: Range<UInt64>
        /// The part of the log's size, as if the entries were resident.
        let byteCount: Int

        init(_ indexes: Range<UInt64>, of block: ArchivedBlock) {
            id = block.id
            self.indexes = indexes
            byteCount = block.entries(in: indexes).reduce(0) { $0 + $1.byteCount + SessionLog.entryOverhead }
        }

        var hash: StateHash {
            var hasher = ElementHasher(.archivedSpan)
            hasher.add(id.high, id.low)
            hasher.add(indexes.lowerBound, indexes.upperBound)
            return hasher.finish()
        }

        func clamped(to range: Range<UInt64>, in table: BlockTable) -> Span {
            let kept = indexes.clamped(to: range)
            return kept == indexes ? self : Span(kept, of: table[id])
        }
    }

    /// The spans that have some of these entries.
    func spans(overlapping range: Range<UInt64>) -> ArraySlice<Span> {
        guard !spans.isEmpty, !range.isEmpty else { return [] }
        let start = spans.partitionPoint { $0.indexes.upperBound > range.lowerBound }
        return spans[start..<spans.partitionPoint { $0.indexes.lowerBound >= range.upperBound }]
    }
}

extension BlockTable {
    /// Counts new references before it drops old ones, so that a block that is only cut stays.
    mutating func exchange(_ spans: (removed: [SessionLog.Span], added: [SessionLog.Span])) {
        for span in spans.added { refer(to: span.id, span.indexes, times: 1) }
        for span in spans.removed { refer(to: span.id, span.indexes, times: -1) }
    }
}

extension SpanRun.Part {
    init(_ span: SessionLog.Span) { self.init(id: span.id, indexes: span.indexes) }
}
