import Bytes
public import DataFiles

/// New packs, and the command that adds them once the members have stored them.
public struct ArchiveBatch: Sendable {
    public internal(set) var command: ArchiveCommand
    /// The bytes of each of the command's packs.
    public let packs: [[UInt8]]
    /// The number of the given logs that need no further batch.
    public internal(set) var finishedLogs: Int = 0
}

extension SessionArchive {
    /// Packs the resident entries of the first of these logs.
    /// - Parameter reusesBlocks: true to refer to a block that a fork has archived, instead of storing it again.
    public func batch(
        archiving names: ArraySlice<[UInt8]>, reusesBlocks: Bool, _ limits: ArchiveLimits,
        digest: ([UInt8]) -> ContentDigest
    ) -> ArchiveBatch {
        var writer = PackWriter(revision: revision, packBytes: limits.packBytes)
        var moves: [ArchiveCommand.Move] = []
        var ids: [ObjectIdentifier: ArchivedBlock.ID] = [:]
        var hashes: [ArchivedBlock.ID: StateHash] = [:]
        var (finished, blockCount, entryCount) = (0, 0, 0)
        func hasSpace(upTo bytes: Int) -> Bool {
            writer.byteCount < bytes && blockCount < ArchiveLimits.maximumBlocks
                && entryCount < ArchiveLimits.maximumEntries
        }
        func add(_ chunk: SessionLog.Chunk) -> ArchivedBlock.ID {
            blockCount += 1
            entryCount += Int(chunk.next - chunk.first)
            if let id = ids[ObjectIdentifier(chunk)] { return id }
            let bytes = LoadedBlock.encode((chunk.first..<chunk.next).map { chunk[$0] }, first: chunk.first)
            let id = ArchivedBlock.ID(digest(bytes))
            ids[ObjectIdentifier(chunk)] = id
            hashes[id] = chunk.hash
            if !reusesBlocks || block(id)?.hash != chunk.hash { writer.add(bytes, as: id) }
            return id
        }
        /// - Returns: false if the batch is full before all are added.
        func add(_ chunks: ArraySlice<SessionLog.Chunk>, of name: [UInt8], epoch: UInt64) -> Bool {
            // A large log gets packs of its own, which need no rewriting when it is deleted.
            let isLarge = chunks.prefix(64).reduce(0) { $0 + $1.byteCount } >= limits.packBytes / 2
            if isLarge { writer.endPack() }
            var move = ArchiveCommand.Move(session: name, epoch: epoch)
            for chunk in chunks {
                guard hasSpace(upTo: 2 * limits.batchBytes) else { break }
                move.blocks.append(add(chunk))
            }
            if isLarge { writer.endPack() }
            if !move.blocks.isEmpty { moves.append(move) }
            return move.blocks.count == chunks.count
        }
        for name in names {
            guard hasSpace(upTo: limits.batchBytes - limits.packBytes / 8),
                parts(of: name, limits).allSatisfy({ add($0.chunks, of: $0.name, epoch: $0.epoch) })
            else { break }
            finished += 1
        }
        var batch = writer.finish(digest: digest) { _, _ in true }
        // Apply cannot check the hash of a block whose first entries are trimmed by then.
        invariant(
            batch.command.blocks.allSatisfy { $0.hash == hashes[$0.id] },
            "resident entries differ from their hash: test the memory of this machine")
        batch.command.moves = moves
        batch.finishedLogs = finished
        return batch
    }

    /// The chunks to archive for a log, or for a stage after those that precede it in its log.
    private func parts(
        of name: [UInt8], _ limits: ArchiveLimits
    ) -> [(name: [UInt8], epoch: UInt64, chunks: ArraySlice<SessionLog.Chunk>)] {
        let isStage: Bool = StageKey.isKey(name)
        guard let log = (isStage ? stages : sessions).get(name) else { return [] }
        let own = (name: name, epoch: log.epoch, chunks: limits.archivableChunks(of: log))
        guard isStage, case let session = StageKey.split(name).session, let owner = sessions.get(session) else {
            return [own]
        }
        return [(session, owner.epoch, sessions.residentChunks(before: log, at: name)), own]
    }

    /// Copies the live entries of these packs to new ones. A pack with a block that is not loaded will remain.
    public func batch(
        rewriting packs: [Chunk.ID], from loaded: LoadedBlocks, _ limits: ArchiveLimits,
        digest: ([UInt8]) -> ContentDigest
    ) -> ArchiveBatch {
        var writer = PackWriter(revision: revision, packBytes: limits.packBytes)
        var kept: [ArchivedBlock.ID: [ArraySlice<UInt8>]] = [:]
        for block in packs.flatMap(blocks) where kept[block.id] == nil {
            guard let source = loaded[block.id], let liveness = sessions.archive.liveness(of: block) else { continue }
            let entries = zip(source.entries, liveness).map { entry, isLive in isLive ? entry : [] }
            kept[block.id] = entries
            writer.add(LoadedBlock.encode(entries, first: block.indexes.lowerBound), as: block.id)
        }
        // Apply cannot check the hash of a block that was cut.
        var batch = writer.finish(digest: digest) { id, copy in copy.entries == kept[id] }
        batch.command.released = packs
        return batch
    }
}
