import Logging
import Raft
import Reactor
import Replica
import Startup
import StateMachine

/// Keeps the ``MachineRecord`` up to date with the replica.
final class MachineRecorder {
    private let worker: DiskWorker
    private var wasClosed: Bool = false
    private(set) var record: MachineRecord
    /// True if the last write has failed. The next change or start tries again.
    private(set) var hasFailed: Bool = false

    init(_ record: MachineRecord, on loop: EventLoop) {
        worker = DiskWorker(on: loop)
        worker.startThreads([.side])
        self.record = record
    }

    /// Must be called after each flush of the replica, before its responses are sent.
    func update(from replica: Replica, log: NodeLog) {
        let old: MachineRecord = record
        // An empty cluster of one has nothing to lose, and may still be given up for another.
        if !record.wasMember, replica.raft.isFormed {
            record.wasMember =
                replica.stateMachine.contentBytes > 0 || replica.isClosed
                || replica.raft.configuration.members.count > 1
        }
        if replica.isClosed, !wasClosed { record.tokenRevision = replica.stateMachine.tokenRevision }
        wasClosed = replica.isClosed
        // Only `raftctl token open` leads to a later revision without authentication.
        if !wasClosed, replica.stateMachine.tokenRevision > record.tokenRevision { record.tokenRevision = 0 }
        guard record != old else { return }
        worker.submit(.side, { [record] in Result { try record.write() } }) { [self] result in
            guard case .failure(let failure) = result else { return hasFailed = false }
            hasFailed = true
            log.logger.warning("\(failure): see \"Missing data volumes\" in docs/operations/security.md")
        }
    }
}
