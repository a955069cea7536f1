import Bytes
import Compaction
import Members
import Raft
import StateMachine

extension Replica {
    /// The first relation between the replica's parts that does not hold; `nil` if all do. Valid after `flush`.
    ///
    /// The simulator and the test builds call it after every turn, so its cost must not grow with the load.
    public func brokenInvariant() -> String? {
        var broken: StaticString?
        func require(_ holds: Bool, _ relation: StaticString) { if !holds { broken = broken ?? relation } }

        let applied = stateMachine.lastApplied
        let snapshot = receiver.isInstalling ? receiver.index : snapshots.newestIndex
        let queuedEnd = disk.entries.last?.index ?? disk.truncateAfter?.index ?? log.lastPosition.index
        require(snapshot <= applied, "the state includes the snapshot")
        require(applied <= raft.commitIndex, "only committed entries are applied")
        require(raft.commitIndex <= raft.log.lastIndex, "the log reaches the commit index")
        require(unapplied.first?.index ?? applied + 1 == applied + 1, "the apply queue continues the state")
        require(log.firstIndex <= snapshot + 1, "the log on disk continues the snapshot")
        require(log.firstIndex <= raft.log.base.index + 1, "the disk has every entry that the engine may read")
        require(queuedEnd == raft.log.lastIndex, "the log on disk and its queue end where the engine's log does")
        require(raft.persistedIndex <= log.lastPosition.index, "only written entries count as durable")
        require(snapshots.newestIndex <= raft.persistedIndex, "the durable log reaches the snapshot")

        require(writes.waiting.count <= writes.deadlines.count, "every waiting write has a deadline")
        require(reads.waiting.count <= reads.deadlines.count, "every waiting read has a deadline")
        require(writes.isEmpty ? writes.byteCount == 0 : writes.byteCount >= 0, "only waiting writes count as pending")
        require(writes.joinable.count <= writes.waiting.count, "retries join only waiting writes")
        require(
            !writes.isEmpty || forwards.sequences.completedBelow == forwards.sequences.next,
            "a finished write has released its sequence number")
        require(!unapplied.isEmpty || unapplied.byteCount == 0, "only queued entries count as unapplied")
        require(!disk.entries.isEmpty || disk.byteCount == 0, "only queued entries count as unwritten")

        let standing = discovery.standing
        let isAlone = [.provisional, .checking, .apart].contains(standing)
        require(standing != .member || raft.isFormed && !limits.isRemoved, "a member belongs to a cluster")
        require(standing != .replacing || raft.role == .follower, "a node that has lost its disk does not campaign")
        require(!isAlone || raft.configuration.members.count == 1, "a lone node that adds a member becomes one")
        require(standing != .apart || discovery.trouble != nil, "a node that is apart can name the reason")
        require(standing == .checking || heldRequests.isEmpty, "requests are held only during the check of the peers")

        require(!storage.isReserving || storage.lacksNextSegment, "space is reserved only in place of a segment")
        require(storage.preparationJob.map { storage.running[$0] != nil } ?? true, "the next segment's job is running")
        require(storage.stalledLogJob == nil || isDiskFull, "a log without space accepts no entries")
        require(storage.stalledLogJob ?? disk.inFlight?.id == disk.inFlight?.id, "a stalled log job stays in flight")
        return broken.map {
            "\($0) (snapshot \(snapshot), applied \(applied), log to \(raft.log.lastIndex), \(standing))"
        }
    }
}
