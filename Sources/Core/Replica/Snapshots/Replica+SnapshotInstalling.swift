import Bytes
import Chunks
import Compaction
import Diagnostics
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine

// The replacement of log and state by a received snapshot (thesis 5.3, figure 5.3).
//
// In memory everything changes at once: the engine's log begins at the snapshot's end, and entries appended after it wait, with their
// acknowledgements, behind the job that makes the snapshot durable. Until that job is done nothing is promised: after a crash the old
// state is there, whole.

extension Replica {
    /// True while the disk is making the snapshot durable from which the state comes.
    public var isInstallingSnapshot: Bool { receiver.isInstalling }

    /// Installs a snapshot that is ready, if it is still needed.
    /// - Returns: true if the disk is busy with it now
    func startInstall(now: Instant) -> Bool {
        guard receiver.isReady, !disk.holdsHardState else { return false }
        budget?.begin("installing a snapshot")
        guard let prepared = updateReceiver(now: now, { $0.beginInstall(raft) }) else { return false }
        let state = prepared.loaded.stateMachine
        // These acknowledgements are of entries that are void now.
        emit(disk.abandonEntries().compactMap(Replica.void))
        startLogJob(.install, installOperations(state), now: now)
        snapshots.abandonWaiting()
        chunks.install(prepared.ledger, rebasedOn: state)
        stateMachine = state
        unapplied.removeAll()
        history.release = nil
        raft.step(
            .snapshotInstalled(
                state.position, configuration: state.configuration, configurationIndex: state.configurationIndex),
            now: now
        )
        abandonProposals(through: state.position.index, now: now)
        answerReads(now: now)
        return true
    }

    private func installOperations(_ state: StateMachine) -> [DiskOperation] {
        let cluster = state.configuration.clusterID
        if log.clusterID != cluster {
            // This log can only hold the first entry of a cluster that never came to be.
            log.truncate(after: .zero)
            log.clusterID = cluster
        }
        let path = SnapshotFile.path(of: state.position, isReceived: true)
        return [
            .rename(from: SnapshotFile.receivingPath, to: path), .syncDirectory(path: SnapshotFile.directory),
        ] + log.reset(to: state.position, commitIndex: state.position.index)
    }

    /// The message that takes the place of an acknowledgement of void entries: its recipient needs an answer, but one that acknowledges
    /// nothing.
    private static func void(_ message: Outbound) -> Outbound? {
        guard case .reply(let response, let token) = message else { return nil }
        return .reply(RaftResponse(header: response.header, body: .appendEntries(.staleTerm)), token: token)
    }

    /// Ends the commands that this node appended as leader: the snapshot does not tell whether it contains them. A write with a request
    /// id or an idempotency key can be asked again; the outcome of others stays unknown.
    private func abandonProposals(through index: LogIndex, now: Instant) {
        while let proposal = proposals.take(at: index) {
            switch proposal.source {
            case .leader: break
            case .forwarded(let token, let place): finishForwarded(token, place, .unknown, now: now)
            case .local(let number):
                guard let write = writes.waiting[number] else { continue }
                if write.sequence != nil || write.key != nil {
                    // Like a forwarded write: the result of another copy tells nothing about this one.
                    write.sequence = write.sequence ?? forwards.sequences.take()
                    write.forwardCount += 1
                    writes.queue.append(number)
                } else {
                    finishWrite(
                        number,
                        .failed(.outcomeUnknown(reason: "this node lost leadership and caught up from a snapshot")))
                }
            }
        }
    }

    /// The snapshot and the log behind it are durable.
    func snapshotInstalled(now: Instant) {
        let stored = receiver.finishInstall()
        snapshots.replaceNewest(by: stored)
        report(.info, "installed the leader's snapshot of index \(stored.position.index)")
    }
}
