import Diagnostics
import Raft
import StateMachine

// A node that nobody has told a limit takes one from the memory that it may use. A state that is larger already goes on growing: else an upgrade that
// finds less memory than the release before would end all writes.

extension Replica {
    /// Finds the limit of the state that this node sets. Once, as soon as it has applied what was committed before it started.
    func settleStateLimit() {
        guard stateLimit == nil, raft.leader != nil, !raft.isLeader || raft.hasCommittedInTerm,
            stateMachine.lastApplied > 0, stateMachine.lastApplied >= raft.commitIndex
        else { return }
        var limit = settings.maxStateSize
        if let outgrown = settings.outgrownStateSize, UInt64(stateMachine.contentBytes) > limit {
            report(
                .warning,
                """
                the state has \(stateMachine.contentBytes) bytes, more than a quarter of the memory that this node \
                may use, and is still growing: give the node more memory, or set --max-state-size
                """)
            limit = max(limit, outgrown)
        }
        stateLimit = limit
        publication.attributes = publication.make?(limit)
        // It is found anew at the end of the turn.
        limits = nil
    }
}
