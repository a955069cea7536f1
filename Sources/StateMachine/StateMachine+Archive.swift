import Raft

// Entries of session logs on disk: docs/decisions/0047-archived-entries.md.
extension StateMachine {
    public var sessionArchive: SessionArchive {
        SessionArchive(sessions: sessionLogs, contents: contents, revision: lastApplied)
    }

    /// The memory that all session logs take, and the part of it that archiving can free, in bytes.
    public var residentSessionBytes: Int { sessionLogs.bytes }
    public var archivableBytes: Int { sessionLogs.archivableBytes }
    /// The bytes of live entries in packs.
    public var archivedBytes: Int { sessionLogs.archive.liveBytes }

    /// - Precondition: a majority of the voters has promised the packs.
    mutating func archive(_ command: ArchiveCommand) -> ContentsOutcome {
        let rejected = sessionLogs.perform(command)
        let used = sessionLogs.archive.packs
        contents.changePacks(
            adding: command.packs.filter { used.get($0.id.bytes) != nil },
            removing: command.released.filter { used.get($0.bytes) == nil }, revision: lastApplied)
        return .archived(rejectedBlocks: rejected)
    }
}
