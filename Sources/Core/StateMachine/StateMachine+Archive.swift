import DataFiles
import Raft

// Entries of session logs on disk: docs/internals/heaps.md#archiving.
extension StateMachine {
    public var sessionArchive: SessionArchive {
        SessionArchive(
            sessions: sessionLogs, stages: sessionStages.logs, contents: contents, revision: lastApplied,
            isFormat9: diskFormat >= .v9)
    }

    /// The memory that all session logs take, and the part of it that archiving can free, in bytes.
    public var residentSessionBytes: Int { sessionLogs.bytes }
    public var archivableBytes: Int {
        sessionLogs.archivableBytes + (diskFormat >= .v9 ? sessionStages.logs.archivableBytes : 0)
    }
    /// The bytes of live entries in packs.
    public var archivedBytes: Int { sessionLogs.archive.liveBytes }

    /// - Precondition: a majority of the voters has promised the packs.
    mutating func archive(_ command: ArchiveCommand) -> ContentsOutcome {
        var blocks: NewBlocks = NewBlocks(command.blocks)
        for move in command.moves {
            if !StageKey.isKey(move.session) {
                sessionLogs.perform(move, followsChanges: diskFormat >= .v9, &blocks)
            } else if let stage = sessionStages.logs.get(move.session),
                sessionLogs.residentChunks(before: stage, at: move.session).isEmpty
            {
                sessionStages.perform(move, &blocks, archive: &sessionLogs.archive)
            }
        }
        for merge in command.merges { sessionLogs.perform(merge, &blocks) }
        sessionLogs.relocate(command.blocks, &blocks)
        let used = sessionLogs.archive.packs
        contents.changePacks(
            adding: command.packs.filter { used.get($0.id.bytes) != nil },
            removing: command.released.filter { used.get($0.bytes) == nil }, revision: lastApplied)
        return .archived(rejectedBlocks: blocks.rejected)
    }
}
