import Chunks
import Compaction
import Diagnostics
import Links
import PeerProtocol
import Raft

// Gives `SnapshotSender` and `SnapshotReceiver` their inputs, and executes their outputs.
extension Replica {
    // MARK: Sending

    /// Makes a call of `sender` that may have outputs.
    func updateSender(now: Instant, _ call: (inout SnapshotSender, SnapshotSender.View) -> Void) {
        call(&sender, SnapshotSender.View(isLeader: raft.isLeader, members: raft.configuration, now: now))
        for output in sender.takeOutputs() {
            switch output {
            case .report(let level, let message): report(level, message)
            case .engine(let event): raft.step(event, now: now)
            case .read(let read): effects.append(.readSnapshot(read))
            case .send(let chunk, let member, let transfer):
                let request = PeerRequest(
                    header: raft.header(for: member.instance ?? .none), body: .installSnapshot(chunk))
                effects.append(
                    .send(request, to: address(of: member), .bulk, .snapshot(member.number, transfer: transfer)))
            }
        }
    }

    /// Begins the transfers that the engine asks for.
    func startSnapshotTransfers(to members: [Member.Number], now: Instant) {
        for member in members {
            // A new leader may still be syncing the snapshot that its own log begins with, or its state may be corrupt.
            guard let newest = snapshots.newest, !snapshots.isDamaged, !receiver.isInstalling, !isCorrupt else {
                raft.step(.snapshotFailed(to: member), now: now)
                continue
            }
            updateSender(now: now) { $0.begin(newest, to: member, $1) }
            let name = raft.configuration[member]?.name ?? "member \(member)"
            report(.info, "sending the snapshot of index \(newest.position.index) to \(name)")
        }
    }

    /// It runs before the engine's turn, which asks again for the transfers that were given up.
    func driveSnapshotTransfers(now: Instant) {
        guard !sender.transfers.isEmpty else { return }
        guard raft.isLeader, !isCorrupt else { return sender.endAll() }
        updateSender(now: now) { $0.tick($1) }
    }

    func snapshotRead(_ read: SnapshotRead, _ bytes: [UInt8]?, now: Instant) {
        guard raft.isLeader, let snapshot = sender.snapshot(awaiting: read) else { return }
        let isIntact = snapshots.verify(bytes?.count == read.count ? bytes : nil, at: read.offset, of: snapshot)
        updateSender(now: now) { $0.chunkRead(read, isIntact ? bytes : nil, $1) }
    }

    /// The bytes of the log that are kept for a transfer. One that is mostly done may keep more, so that it ends: after
    /// a restart it would take longer under the same load.
    func retainedBytes(of transfer: SnapshotSender.Transfer) -> UInt64 {
        (transfer.isMostlyDone ? 4 : 1) * retainedBytes(of: transfer.snapshot)
    }

    /// Restarts transfers with the newest snapshot if their own keeps too much of the log.
    func restartTransfersThatHoldTooMuch(now: Instant) {
        guard let newest = snapshots.newest, !snapshots.isDamaged else { return }
        for transfer in sender.transfers
        where log.bytes(after: transfer.snapshot.position.index) > retainedBytes(of: transfer) {
            updateSender(now: now) { $0.begin(newest, to: transfer.member, $1) }
        }
    }

    // MARK: Receiving

    /// Makes a call of `receiver` that may have outputs.
    func updateReceiver<Result>(now: Instant, _ call: (inout SnapshotReceiver) -> Result) -> Result {
        let result = call(&receiver)
        for output in receiver.takeOutputs() {
            switch output {
            case .reply(let body, let header, let token): reply(body, to: header, token: token)
            case .disk(let operations): emitJob(.bulk, operations)
            case .load(let id):
                effects.append(
                    .loadSnapshot(SnapshotLoad(id: id, path: SnapshotFile.receivingPath, ledger: chunks.beginRebase())))
            case .redeliver(let request): receiveSnapshotChunk(request, now: now)
            case .warning(let message): report(.warning, message)
            }
        }
        return result
    }

    func receiveSnapshotChunk(_ request: SnapshotReceiver.Request, now: Instant) {
        guard request.header.recipient == identity.instance else {
            return reply(.refused(.otherInstance), to: request.header, token: request.token)
        }
        // Only the engine's own messages begin a new term.
        if request.header.term == raft.currentTerm { raft.step(.leaderHeard(request.header), now: now) }
        let hasSpace = !snapshots.isRetrying && storage.stalledLogJob == nil
        updateReceiver(now: now) { $0.receive(request, raft, hasSpace: hasSpace) }
    }
}
