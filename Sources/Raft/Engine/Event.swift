/// Everything that can happen to a node, as far as consensus is concerned.
public enum Event: Sendable {
    /// The deadline of the last `Ready` has passed, or may have.
    case tick
    /// A request from another node. `token` comes back in the reply.
    case request(RaftRequest, token: UInt64)
    /// A response from the process at the address of member `from`.
    case response(RaftResponse, from: Member.Number)
    /// The connection for the member's log has failed: whatever was in flight to it has to be sent again.
    case unreachable(Member.Number)
    /// Another request to the member has failed. Its entries are still on their way.
    case requestFailed(Member.Number)
    /// A large transfer to or from this instance is slow, but advancing.
    case congested(InstanceID)
    case roundTrips(RoundTrips)
    /// Payloads for command entries. Only a leader takes them: see `Ready.proposed`.
    case propose([[UInt8]])
    /// All hard state of the `Ready` values so far is durable.
    case hardStatePersisted
    /// The log is durable up to here.
    case persisted(LogPosition)
    /// A linearizable read that has just arrived. With `asksAll`, its round tells every member the commit index.
    case read(id: UInt64, asksAll: Bool = false)
    /// A member is to learn the present commit index without delay.
    case commitAwaited(by: InstanceID)
    /// The leader's response to a ReadIndex request: the index, with the term of the response.
    case readIndexHeard(LogPosition)
    /// Entries that a `Ready.LogRead` asked for, read from disk; empty when the disk or the log no longer had them.
    case entriesRead([LogEntry], for: Member.Number)
    /// A majority of the listed members has answered: this configuration is in force until the first leader's entry replaces it.
    /// An empty configuration withdraws it.
    case bootstrap(Configuration)
    /// A formed cluster knows this instance as a member, although its log is still empty. It may vote, and starts no election.
    case admitted
    /// Another member has reported that the removal of this node, under this number, is committed.
    case dismissed(Member.Number)
    /// Puts a new configuration in force by an entry of the log. If the voters stay the same, at once; otherwise when a majority of the
    /// next voters has shown that it is alive, and then `Ready.reconfiguration` tells the result.
    /// - Precondition: this node leads, `raft.canReconfigure`, and the configuration is one change away from `raft.configuration` (see
    ///   `Configuration.adding` and its siblings).
    case reconfigure(Configuration)
    /// Transfers leadership to this voter (thesis 3.10). `raft.transferTarget` names it until another node leads or the transfer fails:
    /// at once if the target is unreachable, has no space or is corrupt, otherwise after the longest election timeout. Nothing may be
    /// proposed while `raft.isHandingOver`, which begins when the target has answered.
    case transfer(to: Member.Number)
    /// Gives up a change of the voters that is not in force yet, or a transfer whose target has not been told.
    case cancelChange
    /// Steps down in favor of one of `raft.successors`, and starts no election for several election timeouts.
    case resign(to: Member.Number)
    /// The leader's port refused a connection, so its process has probably ended. This node starts an election within milliseconds
    /// instead of an election timeout, and grants votes to others. If the leader lives after all, its next message cancels that.
    case leaderRefused(leader: InstanceID, term: Term)
    /// The leader sent a message that the engine does not handle itself: InstallSnapshot. It resets the election timer, like AppendEntries.
    case leaderHeard(PeerHeader)
    /// The state of this node's own disk.
    case storage(StorageState)
    /// The instances whose state machines are known to be corrupt. They vote, but do not lead if another can.
    case corrupt([InstanceID])
    /// The members that lack so much of the log that they confirm no new entry for a while. Only for the fault tolerance.
    case lagging([Member.Number])
    /// The learners that must not be promoted yet, even if they have the whole log.
    case unpromotable([Member.Number])
    /// The state machine now holds the leader's snapshot of this position, and the log before it is void.
    ///
    /// Step this event when the reset of the log is handed to the disk, not when it is done: later entries are written behind it.
    /// - Precondition: `raft.needsSnapshot(at:)`, in the same turn
    case snapshotInstalled(LogPosition, configuration: Configuration, configurationIndex: LogIndex)
    /// The log on disk was compacted up to this position, which a durable snapshot covers.
    case compacted(LogPosition)
    /// The member has installed this node's snapshot at that position.
    case snapshotSent(to: Member.Number, LogPosition)
    /// The transfer of the snapshot to this member has failed. It is asked for again after the next heartbeat that the member answers.
    case snapshotFailed(to: Member.Number)
}

/// The state of a node's disk, as far as it limits what the node may do.
public enum StorageState: Sendable, Equatable {
    case healthy
    /// No space for entries: the node votes, but neither appends nor starts elections.
    case full
    /// A write does not return: the node starts no election, and a leader steps down if the others commit without it.
    case hung
}
