public import DataFiles

// The merging of a log's small blocks, from disk format 9 on.
extension SessionArchive {
    /// Fewer spans are not worth a merge.
    private static let minimumRun: Int = 4
    /// The most runs of one selection.
    private static let maximumRuns: Int = 1 << 14

    /// The runs that are worth merging, ascending by log. Blocks that forks share stay, or each fork would get a copy.
    ///
    /// No run begins with a span that is larger than the rest of it. So a block doubles when it is copied, and an entry
    /// is copied only a few times.
    /// - Complexity: O(spans).
    public func runsToMerge(_ limits: ArchiveLimits) -> [SpanRun] {
        guard isFormat9 else { return [] }
        let maximumBytes: Int = min(Int(SessionLog.Chunk.usualBytes), limits.packBytes / 2)
        var runs: [SpanRun] = []
        sessions.logs.forEach { name, log in
            var rest: ArraySlice<SessionLog.Span> = log.spans[...]
            while rest.count >= Self.minimumRun {
                var group: ArraySlice<SessionLog.Span> = mergeablePrefix(of: rest, upTo: maximumBytes)
                rest = rest.dropFirst(max(1, group.count))
                var byteCount: Int = group.reduce(0) { $0 + $1.byteCount }
                while let first = group.first, 2 * first.byteCount > byteCount {
                    byteCount -= group.removeFirst().byteCount
                }
                guard group.count >= Self.minimumRun else { continue }
                runs.append(SpanRun(session: name, parts: group.map(SpanRun.Part.init)))
            }
            return runs.count < Self.maximumRuns
        }
        return runs
    }

    private func mergeablePrefix(of spans: ArraySlice<SessionLog.Span>, upTo bytes: Int) -> ArraySlice<SessionLog.Span>
    {
        var byteCount: Int = 0
        var entryCount: Int = 0
        return spans.prefix { span in
            byteCount += span.byteCount
            entryCount += span.indexes.count
            return byteCount <= bytes && entryCount <= ArchivedBlock.maximumEntries
                && !sessions.archive.isShared(span.id)
        }
    }

    /// Copies each run into one block. A run with a block that is not loaded is skipped.
    public func batch(
        merging runs: [SpanRun], from loaded: LoadedBlocks, _ limits: ArchiveLimits, digest: ([UInt8]) -> ContentDigest
    ) -> ArchiveBatch {
        var writer = PackWriter(revision: revision, packBytes: limits.packBytes)
        var merges: [ArchiveCommand.Merge] = []
        var copied: [ArchivedBlock.ID: [ArraySlice<UInt8>]] = [:]
        for run in runs {
            let entries: [ArraySlice<UInt8>] = run.parts.flatMap { part -> [ArraySlice<UInt8>] in
                guard let source = loaded[part.id], source.has(part.indexes) else { return [] }
                return part.indexes.map { source[$0] }
            }
            guard entries.count == run.indexes.count else { continue }
            let bytes: [UInt8] = LoadedBlock.encode(entries, first: run.indexes.lowerBound)
            let id = ArchivedBlock.ID(digest(bytes))
            copied[id] = entries
            writer.add(bytes, as: id)
            merges.append(ArchiveCommand.Merge(run: run, block: id))
        }
        var batch: ArchiveBatch = writer.finish(digest: digest) { id, copy in copy.entries == copied[id] }
        batch.command.merges = merges
        return batch
    }
}
