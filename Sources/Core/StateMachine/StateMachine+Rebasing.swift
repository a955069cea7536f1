import Bytes
public import Raft

extension StateMachine {
    /// This state as the initial state of another cluster. Keys, session logs, tags, tokens and the outcomes of idempotency
    /// keys stay. The history is empty, so that clients that watched the old cluster learn that they may have missed changes.
    /// - Parameters:
    ///   - position: where the new cluster's log goes on.
    ///   - configuration: its members, as an entry at that position would tell them.
    /// - Precondition: `position.index >= lastApplied`: revisions never go back.
    public func rebased(to position: LogPosition, configuration: Configuration) -> StateMachine {
        invariant(position.index >= lastApplied, "\(position) lies before \(lastApplied), the state's last entry")
        var state = self
        state.noted = nil
        state.position = position
        state.configuration = configuration
        state.configurationIndex = position.index
        state.members.keepMembers(of: configuration)
        state.settings = PublishedSettings()
        state.comparison = CorruptionCheck()
        // Of nodes that are no members here.
        state.retries = RetryTable()
        state.history.restart(keysFrom: position.index + 1, resourcesFrom: position.index + 1)
        if history.revisions.isCounting {
            state.history.revisions = KeyRevisions(at: etcdRevision + Int64(position.index - lastApplied))
        }
        state.sessionStages.removeAll(onlyArchived: false, archive: &state.sessionLogs.archive)
        state.alarms = EtcdAlarms()
        state.backups = BackupState()
        state.purges = PurgeState(at: purges.mark)
        state.removedDisks = RemovedDisks()
        return state
    }
}
