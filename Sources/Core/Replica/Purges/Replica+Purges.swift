import Chunks
import Compaction
import Diagnostics
import Members
import Raft
public import StateMachine

// Gives `PurgeCoordinator` its view of this node, and executes its outputs.
extension Replica {
    /// The purge that this node has completed and is reporting.
    public var completedPurge: PurgeProgress? { purges.completed }

    func drivePurges(now: Instant, wallClock: UInt64) {
        guard now >= purges.deadline else { return }
        func poll(_ call: (inout PurgeCoordinator, PurgeCoordinator.View) -> Void) {
            updatePurges(now: now, wallClock: wallClock, call)
        }
        func mayWrite(_ write: OwnWrite) -> Bool { mayAttempt(write) && now >= nextAttempt(of: write) }

        updateShippingHold(now: now)
        let isActive = !isStopping && !limits.isRemoved
        if isActive {
            // A snapshot would keep an empty node from accepting an invitation.
            if raft.isLeader, acceptsWrites, discovery.hasData || raft.configuration.members.count > 1 {
                poll { $0.schedule($1, mayWrite: mayWrite(.purge), wallClock: wallClock) }
            } else {
                purges.resetSchedule()
            }
            poll { $0.erase($1, mayReport: mayWrite(.purgeReport)) }
            poll { $0.reclaimSpace($1) }
        }
        poll { $0.endPoll($1, isActive: isActive) }
    }

    private func purgeView(now: Instant) -> PurgeCoordinator.View {
        PurgeCoordinator.View(
            now: now, settings: settings, identity: identity, state: stateMachine, log: log,
            persistedIndex: raft.persistedIndex,
            retainedIndex: snapshots.newest.map { retainedIndex($0, now: now) } ?? .max,
            shippedIndex: chunks.shippedThrough ?? .max, snapshots: snapshots, receiver: receiver, storage: storage,
            isCorrupt: isCorrupt)
    }

    private func updatePurges(
        now: Instant, wallClock: UInt64, _ call: (inout PurgeCoordinator, PurgeCoordinator.View) -> Void
    ) {
        call(&purges, purgeView(now: now))
        for output in purges.takeOutputs() {
            switch output {
            case .report(let message): report(.info, message)
            case .write(let write, let operation): attempt(write, operation, now: now)
            case .discardStage(let operation):
                if let index = propose(operation, now: now, wallClock: wallClock) { purges.discardProposed(at: index) }
            case .rewritePacks(let mark, let isNew):
                followLeadership(now: now)
                guard let pass = archiver.rewritePacks(before: mark, in: stateMachine) else { break }
                updatePurges(now: now, wallClock: wallClock) {
                    $0.packsRewritten(before: mark, isNew: isNew, failure: pass.failure, $1)
                }
            case .cancelPackRewrite: archiver.cancelPurgePass()
            case .closeSegment: if log.closeSegment() { wantsSeal = true }
            case .discardReceivedSnapshot: updateReceiver(now: now) { $0.discard() }
            case .findLeftovers: effects.append(.findLeftovers)
            case .returnMemory: effects.append(.returnMemory)
            }
        }
    }

    /// Sets `chunks.shippedThrough`, which also limits compaction.
    func updateShippingHold(now: Instant) {
        guard let shipment = stateMachine.backups.shipping?.latest else { return chunks.shippedThrough = nil }
        chunks.shippedThrough = shippingHold.update(
            shipment, applied: stateMachine.lastApplied, unshippedBytes: log.bytes(after: shipment.through),
            spareBytes: isDiskFull ? 0 : chunks.freeDiskBytes, isPurging: purges.isErasing, now: now)
    }
}
