extension SessionLogs {
    /// Moves entries into the command's blocks, except those that were changed or deleted since it was built.
    /// - Returns: the number of blocks that were rejected, since they differ from the entries that they should have.
    mutating func perform(_ command: ArchiveCommand) -> UInt64 {
        var unused = Dictionary(command.blocks.map { ($0.id, $0) }) { first, _ in first }
        var rejected: UInt64 = 0
        for move in command.moves where get(move.session)?.epoch == move.epoch {
            change(move.session) { log, shared in
                var spans: [SessionLog.Span] = []
                for (id, chunk) in zip(move.blocks, log.chunks) {
                    let known = shared.archive.get(id)
                    guard let block = unused[id] ?? known, block.indexes == chunk.first..<chunk.next else { break }
                    let span = SessionLog.Span(block.indexes, of: block)
                    guard block.hash == chunk.hash, span.byteCount == chunk.byteCount, block.has(block.indexes),
                        known?.indexes ?? block.indexes == block.indexes
                    else {
                        rejected += 1
                        break
                    }
                    if unused.removeValue(forKey: id) != nil { shared.archive.put(block) }
                    spans.append(span)
                }
                shared.archive.exchange((removed: [], added: spans))
                for chunk in log.replaceFirstChunks(by: spans) { shared.remove(chunk) }
            }
        }
        for block in command.blocks where unused[block.id] != nil {
            if !archive.relocate(block) { rejected += 1 }
        }
        return rejected
    }
}
