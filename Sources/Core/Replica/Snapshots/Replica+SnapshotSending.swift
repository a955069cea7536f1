import Compaction
import Diagnostics
import Links
import PeerProtocol
import Raft
import StateMachine

/// A snapshot on its way from this leader to one follower.
struct SnapshotTransfer {
    /// The chunks in flight to a follower that queues them: about as much as TCP's send buffer takes.
    static let window: Int = 4

    /// Assigns answers and reads to the transfer. It changes when the chunks in flight are abandoned.
    var number: UInt64
    let member: Member.Number
    let snapshot: Snapshots.Stored
    /// The number of bytes that are durable at the follower.
    var offset: UInt64 = 0
    /// The ends of the chunks in flight, ascending.
    var chunkEnds: [UInt64] = []
    var isReading: Bool = false
    /// The time at which the follower is asked again: it is building its state, has no space, or did not answer.
    var pauseEnd: Instant = .never
    /// The time at which the follower last took a chunk, or was seen to work on the snapshot.
    var lastProgress: Instant
    /// The same, except that beginning or resuming a transfer does not count.
    var lastAdvance: Instant?

    /// True once the greater part has arrived.
    var isMostlyDone: Bool { 2 * offset >= snapshot.size }
}

/// The transfers of this leader, at most one for each follower.
struct SnapshotTransfers {
    private(set) var all: [SnapshotTransfer] = []
    private var nextNumber: UInt64 = 1

    var snapshotsInUse: [Snapshots.Stored] { all.map(\.snapshot) }

    /// The time of the next step without another input; in the past if it is due already.
    func deadline(timeoutMilliseconds: UInt64) -> Instant {
        all.reduce(.never) { earliest, transfer in
            min(earliest, transfer.lastProgress.advanced(byMilliseconds: timeoutMilliseconds), transfer.pauseEnd)
        }
    }

    /// Begins to send `snapshot`, in place of any other to that member.
    mutating func begin(_ snapshot: Snapshots.Stored, to member: Member.Number, now: Instant) -> SnapshotTransfer {
        defer { nextNumber += 1 }
        let transfer = SnapshotTransfer(number: nextNumber, member: member, snapshot: snapshot, lastProgress: now)
        all.removeAll { $0.member == member }
        all.append(transfer)
        return transfer
    }

    /// Ignores the answers and reads that are still to come, and asks the follower again at `end`.
    mutating func abandonChunks(at place: Int, pausingUntil end: Instant = .never) {
        all[place].number = nextNumber
        nextNumber += 1
        (all[place].chunkEnds, all[place].isReading, all[place].pauseEnd) = ([], false, end)
    }

    mutating func noteProgress(of member: Member.Number, now: Instant) {
        for place in all.indices where all[place].member == member {
            all[place].lastProgress = now
            all[place].lastAdvance = now
        }
    }

    mutating func end(_ member: Member.Number) { all.removeAll { $0.member == member } }

    mutating func endAll() { all = [] }

    func place(of member: Member.Number, number: UInt64) -> Int? {
        all.firstIndex { $0.member == member && $0.number == number }
    }

    subscript(place: Int) -> SnapshotTransfer {
        get { all[place] }
        set { all[place] = newValue }
    }
}

// MARK: Sending
//
// The follower decides what is sent: each answer names the offset up to which the snapshot is durable there, and chunks continue from
// it. The first message has no bytes, so that an interrupted transfer continues at its offset. The same state has the same bytes on every
// node, so another leader can continue it, too. When the follower has everything, messages without bytes are repeated until it has
// installed the snapshot.

extension Replica {
    /// Begins the transfers that the engine asks for.
    func startSnapshotTransfers(to members: [Member.Number], now: Instant) {
        for member in members {
            // A new leader may still be making the snapshot durable that its own log begins with, or its state may be corrupt.
            guard let newest = snapshots.newest, !snapshots.isDamaged, !receiver.isInstalling, !isCorrupt else {
                raft.step(.snapshotFailed(to: member), now: now)
                continue
            }
            send([], of: snapshotTransfers.begin(newest, to: member, now: now))
            let name = raft.configuration[member]?.name ?? "member \(member)"
            report(.info, "sending the snapshot of index \(newest.position.index) to \(name)")
        }
    }

    /// Continues transfers whose pause is over, and gives up those without progress. Before the engine's turn, which begins them anew.
    func driveSnapshotTransfers(now: Instant) {
        guard !snapshotTransfers.all.isEmpty else { return }
        guard raft.isLeader, !isCorrupt else { return snapshotTransfers.endAll() }
        for transfer in snapshotTransfers.all {
            guard raft.configuration[transfer.member] != nil else {
                snapshotTransfers.end(transfer.member)
                continue
            }
            if now.milliseconds(since: transfer.lastProgress) >= settings.snapshotTimeoutMilliseconds {
                giveUp(transfer, "no data was delivered for \(settings.snapshotTimeoutMilliseconds) ms", now: now)
            } else if transfer.pauseEnd <= now {
                send([], of: transfer)
            }
        }
    }

    private func giveUp(_ transfer: SnapshotTransfer, _ reason: String, now: Instant) {
        snapshotTransfers.end(transfer.member)
        let name = raft.configuration[transfer.member]?.name ?? "member \(transfer.member)"
        report(
            .warning,
            "cannot send the snapshot of index \(transfer.snapshot.position.index) to \(name): \(reason). Retrying"
        )
        raft.step(.snapshotFailed(to: transfer.member), now: now)
    }

    private func send(_ bytes: [UInt8], of transfer: SnapshotTransfer) {
        // A newer snapshot may restart a transfer in the turn in which this node steps down. Its term is then not ours.
        guard raft.isLeader, let place = snapshotTransfers.place(of: transfer.member, number: transfer.number),
            let member = raft.configuration[transfer.member]
        else { return }
        let offset: UInt64 = transfer.chunkEnds.last ?? transfer.offset
        snapshotTransfers[place].pauseEnd = .never
        if !bytes.isEmpty { snapshotTransfers[place].chunkEnds.append(offset + UInt64(bytes.count)) }
        let chunk = InstallSnapshot(
            position: transfer.snapshot.position, size: transfer.snapshot.size, checksum: transfer.snapshot.checksum,
            offset: offset, bytes: bytes)
        let request = PeerRequest(header: raft.header(for: member.instance ?? .none), body: .installSnapshot(chunk))
        effects.append(
            .send(request, to: address(of: member), .bulk, .snapshot(transfer.member, transfer: transfer.number)))
    }

    // MARK: What comes back

    func receiveSnapshotAnswer(
        _ response: InstallSnapshotResponse, header: PeerHeader, member: Member.Number, transfer number: UInt64,
        now: Instant
    ) {
        guard raft.isLeader, let place = snapshotTransfers.place(of: member, number: number),
            header.sender.instance == raft.configuration[member]?.instance
        else { return }
        let transfer = snapshotTransfers[place]
        switch response {
        case .installed(let index):
            guard index >= transfer.snapshot.position.index else {
                return giveUp(transfer, "it claims to hold index \(index) only", now: now)
            }
            snapshotTransfers.end(member)
            report(.info, "\(header.sender) has the snapshot of index \(transfer.snapshot.position.index)")
            raft.step(.snapshotSent(to: member, transfer.snapshot.position), now: now)
        case .received(let offset): go(on: transfer, at: place, from: offset, now: now)
        case .noSpace:
            snapshotTransfers.abandonChunks(
                at: place, pausingUntil: now.advanced(byMilliseconds: settings.stallRetryMilliseconds))
        case .staleTerm: giveUp(transfer, "its term is \(header.term)", now: now)
        }
    }

    private func go(on transfer: SnapshotTransfer, at place: Int, from offset: UInt64, now: Instant) {
        let size = transfer.snapshot.size
        guard offset <= size else { return giveUp(transfer, "it asks for offset \(offset) of \(size)", now: now) }
        if offset != transfer.offset || offset == size { snapshotTransfers[place].lastProgress = now }
        if transfer.chunkEnds.contains(offset) || offset == size { snapshotTransfers[place].lastAdvance = now }
        snapshotTransfers[place].offset = offset
        // A follower that did not take the last chunk is busy with it: sending it again at once would not help.
        guard offset < size, offset != transfer.offset || transfer.chunkEnds.isEmpty else {
            let poll = now.advanced(byMilliseconds: settings.raft.heartbeatIntervalMilliseconds)
            return snapshotTransfers.abandonChunks(at: place, pausingUntil: poll)
        }
        if transfer.chunkEnds.first == offset {
            snapshotTransfers[place].chunkEnds.removeFirst()
        } else {
            snapshotTransfers.abandonChunks(at: place)
        }
        readNextChunk(at: place)
    }

    private func readNextChunk(at place: Int) {
        let transfer: SnapshotTransfer = snapshotTransfers[place]
        let (offset, size): (UInt64, UInt64) = (transfer.chunkEnds.last ?? transfer.offset, transfer.snapshot.size)
        guard !transfer.isReading, offset < size, transfer.chunkEnds.count < SnapshotTransfer.window else { return }
        snapshotTransfers[place].isReading = true
        effects.append(
            .readSnapshot(
                SnapshotRead(
                    path: transfer.snapshot.path, offset: offset,
                    count: Int(min(UInt64(settings.snapshotChunkBytes), size - offset)), member: transfer.member,
                    transfer: transfer.number)))
    }

    func snapshotRead(_ read: SnapshotRead, _ bytes: [UInt8]?, now: Instant) {
        guard raft.isLeader, let place = snapshotTransfers.place(of: read.member, number: read.transfer),
            snapshotTransfers[place].isReading
        else { return }
        let snapshot = snapshotTransfers[place].snapshot
        let whole = bytes?.count == read.count ? bytes : nil
        guard snapshots.verify(whole, at: read.offset, of: snapshot), let bytes else {
            report(.error, "\(read.path) is damaged, and is replaced by a new snapshot. Check this node's disk")
            for transfer in snapshotTransfers.all where transfer.snapshot == snapshot {
                giveUp(transfer, "its file is damaged", now: now)
            }
            return
        }
        snapshotTransfers[place].isReading = false
        send(bytes, of: snapshotTransfers[place])
        readNextChunk(at: place)
    }

    func snapshotSendFailed(_ member: Member.Number, transfer number: UInt64, now: Instant) {
        guard let place = snapshotTransfers.place(of: member, number: number) else { return }
        snapshotTransfers.abandonChunks(
            at: place, pausingUntil: now.advanced(byMilliseconds: settings.raft.heartbeatIntervalMilliseconds))
    }

    // MARK: Bounds

    /// The size of the log that is kept for a transfer, in bytes. One that is mostly done may keep more, so that it ends: begun anew, it would take longer
    /// under the same load.
    func retainedBytes(of transfer: SnapshotTransfer) -> UInt64 {
        (transfer.isMostlyDone ? 4 : 1) * retainedBytes(of: transfer.snapshot)
    }

    /// Restarts transfers with the newest snapshot if their own keeps too much of the log.
    func restartTransfersThatHoldTooMuch(now: Instant) {
        guard let newest = snapshots.newest, !snapshots.isDamaged else { return }
        for transfer in snapshotTransfers.all
        where log.bytes(after: transfer.snapshot.position.index) > retainedBytes(of: transfer) {
            send([], of: snapshotTransfers.begin(newest, to: transfer.member, now: now))
        }
    }
}
