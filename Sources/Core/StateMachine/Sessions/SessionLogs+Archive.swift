/// The blocks of an ``ArchiveCommand`` while it is applied.
struct NewBlocks {
    /// Those that no log refers to yet. Looked up.
    fileprivate var unused: [ArchivedBlock.ID: ArchivedBlock]
    /// The number of those that differ from the entries that they should have.
    fileprivate(set) var rejected: UInt64 = 0

    init(_ blocks: [ArchivedBlock]) { unused = Dictionary(blocks.map { ($0.id, $0) }) { first, _ in first } }

    fileprivate func get(_ id: ArchivedBlock.ID, or table: BlockTable) -> ArchivedBlock? { unused[id] ?? table.get(id) }

    /// True if a log may refer to the block: it is complete, and agrees with an earlier copy.
    fileprivate func isUsable(_ block: ArchivedBlock, in table: BlockTable) -> Bool {
        block.has(block.indexes) && table.get(block.id)?.indexes ?? block.indexes == block.indexes
    }

    fileprivate mutating func use(_ block: ArchivedBlock, in table: inout BlockTable) {
        if unused.removeValue(forKey: block.id) != nil { table.put(block) }
    }
}

extension SessionLogs {
    /// Moves resident entries into blocks, as far as they are still the same.
    /// - Parameter followsChanges: true from disk format 9 on. Before, any truncation or trim voids the whole move, and
    ///   an append its last block.
    mutating func perform(_ move: ArchiveCommand.Move, followsChanges: Bool, _ blocks: inout NewBlocks) {
        guard let epoch = get(move.session)?.epoch, followsChanges || epoch == move.epoch else { return }
        change(move.session) { log, shared in
            let firstResident: UInt64 = log.firstResident
            let ids: ArraySlice<ArchivedBlock.ID> = move.blocks.drop { id in
                followsChanges && blocks.get(id, or: shared.archive)?.indexes.upperBound ?? .max <= firstResident
            }
            var spans: [SessionLog.Span] = []
            for (id, chunk) in zip(ids, log.chunks) {
                let resident: Range<UInt64> = chunk.first..<chunk.next
                guard let block = blocks.get(id, or: shared.archive), block.indexes.contains(chunk.first),
                    followsChanges ? block.indexes.upperBound <= chunk.next : block.indexes == resident
                else { break }
                let span = SessionLog.Span(chunk.first..<block.indexes.upperBound, of: block)
                let part: SessionLog.Chunk = span.indexes == resident ? chunk : chunk.slice(span.indexes)
                // The hash includes entries that were trimmed since. Within an epoch the others cannot have changed.
                let isSame: Bool = span.indexes == block.indexes ? block.hash == part.hash : epoch == move.epoch
                guard isSame, span.byteCount == part.byteCount, blocks.isUsable(block, in: shared.archive) else {
                    if epoch == move.epoch { blocks.rejected += 1 }
                    break
                }
                blocks.use(block, in: &shared.archive)
                spans.append(span)
                if span.indexes != resident { break }
            }
            log.archive(spans, sharing: &shared)
        }
    }

    /// The resident chunks that precede a stage in its log. They must be archived before the stage can be.
    func residentChunks(before stage: SessionLog, at key: [UInt8]) -> ArraySlice<SessionLog.Chunk> {
        get(StageKey.split(key).session)?.chunks.prefix { $0.first < stage.first } ?? []
    }

    /// Replaces several spans of a log by one, unless they have changed.
    mutating func perform(_ merge: ArchiveCommand.Merge, _ blocks: inout NewBlocks) {
        change(merge.run.session) { log, shared in
            guard let block = blocks.get(merge.block, or: shared.archive) else { return }
            let old: ArraySlice<SessionLog.Span> = log.spans(overlapping: block.indexes)
            guard old.map(SpanRun.Part.init) == merge.run.parts else { return }
            let sources: [ArchivedBlock] = old.map { shared.archive[$0.id] }
            // The hash of a block that was cut cannot be checked here.
            let isHashKnown: Bool = old.map(\.indexes) == sources.map(\.indexes)
            guard merge.run.indexes == block.indexes, blocks.isUsable(block, in: shared.archive),
                zip(old, sources).flatMap({ $1.entries(in: $0.indexes) }) == block.entries,
                !isHashKnown || sources.reduce(.zero, { $0 + $1.hash }) == block.hash
            else { return blocks.rejected += 1 }
            blocks.use(block, in: &shared.archive)
            let span = SessionLog.Span(block.indexes, of: block)
            shared.archive.exchange((removed: Array(old), added: [span]))
            log.replaceSpans(old.indices, by: [span])
        }
    }

    /// Moves those of the blocks that were in other packs before.
    mutating func relocate(_ copies: [ArchivedBlock], _ blocks: inout NewBlocks) {
        for block in copies where blocks.unused[block.id] != nil {
            if !archive.relocate(block) { blocks.rejected += 1 }
        }
    }
}
