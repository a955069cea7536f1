import Compaction
import Diagnostics
import PeerProtocol
import Raft

/// Sends snapshots from a leader to the followers that need entries which its log no longer holds (thesis 5.2).
///
/// The follower decides what is sent: each response names the offset up to which the snapshot is durable there, and
/// chunks continue from it. The first message has no bytes, so that an interrupted transfer resumes at its offset. The
/// same state has the same bytes on every node, so another leader can resume it too. When the follower has all bytes,
/// empty messages are repeated until it has installed the snapshot.
struct SnapshotSender {
    /// The node's state at the time of a call.
    struct View {
        let isLeader: Bool
        let members: Configuration
        let now: Instant
    }

    enum Output {
        case report(Report.Level, String)
        case engine(Event)
        /// Its response goes to `received`, or its failure to `sendFailed`.
        case send(InstallSnapshot, to: Member, transfer: UInt64)
        /// Its result goes to `chunkRead`.
        case read(SnapshotRead)
    }

    /// A snapshot on its way to one follower.
    struct Transfer {
        let member: Member.Number
        let snapshot: Snapshots.Stored
        /// Identifies the responses and reads that belong to the transfer. It changes when the chunks in flight are
        /// abandoned.
        fileprivate(set) var number: UInt64
        /// The time at which the follower last accepted a chunk, or was seen to work on the snapshot.
        fileprivate(set) var lastProgress: Instant
        /// The same time, except that beginning or resuming the transfer does not count.
        fileprivate(set) var lastAdvance: Instant?
        /// The number of bytes that are durable at the follower.
        fileprivate var offset: UInt64 = 0
        /// The end offsets of the chunks in flight, ascending.
        fileprivate var chunkEnds: [UInt64] = []
        /// True while the next chunk is being read from disk.
        fileprivate var isReading = false
        /// The time at which a follower that is building its state, lacks space or has not responded is asked again.
        fileprivate var pauseEnd = Instant.never

        /// True once at least half of the snapshot has arrived.
        var isMostlyDone: Bool { 2 * offset >= snapshot.size }

        fileprivate var nextOffset: UInt64 { chunkEnds.last ?? offset }
    }

    /// The most chunks in flight to one follower, which is about as much as TCP's send buffer takes.
    static let window = 4

    /// The running transfers, at most one for each follower.
    private(set) var transfers: [Transfer] = []
    private var lastNumber: UInt64 = 0
    private var outputs: [Output] = []
    private let chunkBytes: Int
    private let timeoutMilliseconds: UInt64
    private let pollMilliseconds: UInt64
    private let noSpaceRetryMilliseconds: UInt64

    init(_ settings: ReplicaSettings) {
        chunkBytes = settings.snapshotChunkBytes
        timeoutMilliseconds = settings.snapshotTimeoutMilliseconds
        pollMilliseconds = settings.raft.heartbeatIntervalMilliseconds
        noSpaceRetryMilliseconds = settings.stallRetryMilliseconds
    }

    /// The time at which `tick` is due. It is in the past if that is due already.
    var deadline: Instant {
        transfers.reduce(.never) { min($0, $1.lastProgress.advanced(byMilliseconds: timeoutMilliseconds), $1.pauseEnd) }
    }

    mutating func takeOutputs() -> [Output] { exchange(&outputs, with: []) }

    /// Begins to send `snapshot`, in place of any other to that member.
    mutating func begin(_ snapshot: Snapshots.Stored, to member: Member.Number, _ view: View) {
        lastNumber += 1
        end(member)
        transfers.append(Transfer(member: member, snapshot: snapshot, number: lastNumber, lastProgress: view.now))
        send([], at: transfers.count - 1, view)
    }

    mutating func endAll() { transfers = [] }

    /// Continues the transfers whose pause is over, and gives up those without progress.
    mutating func tick(_ view: View) {
        for transfer in transfers {
            if view.members[transfer.member] == nil {
                end(transfer.member)
            } else if view.now.milliseconds(since: transfer.lastProgress) >= timeoutMilliseconds {
                giveUp(transfer, "no data was delivered for \(timeoutMilliseconds) ms", view)
            } else if transfer.pauseEnd <= view.now, let index = index(of: transfer.number) {
                send([], at: index, view)
            }
        }
    }

    /// A chunk to this member is slow, but advancing.
    mutating func noteProgress(of member: Member.Number, now: Instant) {
        guard let index = transfers.firstIndex(where: { $0.member == member }) else { return }
        transfers[index].lastProgress = now
        transfers[index].lastAdvance = now
    }

    // MARK: The follower's responses

    mutating func received(
        _ response: InstallSnapshotResponse, header: PeerHeader, transfer number: UInt64, _ view: View
    ) {
        guard view.isLeader, let index = index(of: number),
            header.sender.instance == view.members[transfers[index].member]?.instance
        else { return }
        let transfer = transfers[index]
        let position = transfer.snapshot.position
        switch response {
        case .installed(let last):
            guard last >= position.index else { return giveUp(transfer, "it claims to hold index \(last) only", view) }
            end(transfer.member)
            outputs.append(.report(.info, "\(header.sender) has the snapshot of index \(position.index)"))
            outputs.append(.engine(.snapshotSent(to: transfer.member, position)))
        case .received(let offset): resume(at: index, from: offset, view)
        case .noSpace:
            abandonChunks(at: index, pausingUntil: view.now.advanced(byMilliseconds: noSpaceRetryMilliseconds))
        case .staleTerm: giveUp(transfer, "its term is \(header.term)", view)
        }
    }

    mutating func sendFailed(transfer number: UInt64, now: Instant) {
        guard let index = index(of: number) else { return }
        abandonChunks(at: index, pausingUntil: now.advanced(byMilliseconds: pollMilliseconds))
    }

    private mutating func resume(at index: Int, from offset: UInt64, _ view: View) {
        let transfer = transfers[index]
        let size = transfer.snapshot.size
        guard offset <= size else { return giveUp(transfer, "it asks for offset \(offset) of \(size)", view) }
        if offset != transfer.offset || offset == size { transfers[index].lastProgress = view.now }
        if transfer.chunkEnds.contains(offset) || offset == size { transfers[index].lastAdvance = view.now }
        transfers[index].offset = offset
        // A follower that did not accept the last chunk is busy, so sending it again at once would not help.
        guard offset < size, offset != transfer.offset || transfer.chunkEnds.isEmpty else {
            return abandonChunks(at: index, pausingUntil: view.now.advanced(byMilliseconds: pollMilliseconds))
        }
        if transfer.chunkEnds.first == offset {
            transfers[index].chunkEnds.removeFirst()
        } else {
            abandonChunks(at: index)
        }
        readNextChunk(at: index)
    }

    // MARK: Reading the file

    /// The snapshot that a read belongs to; `nil` if no transfer waits for it any more.
    func snapshot(awaiting read: SnapshotRead) -> Snapshots.Stored? {
        index(of: read.transfer).flatMap { transfers[$0].isReading ? transfers[$0].snapshot : nil }
    }

    /// - Parameter bytes: `nil` if the file is damaged.
    mutating func chunkRead(_ read: SnapshotRead, _ bytes: [UInt8]?, _ view: View) {
        guard let index = index(of: read.transfer) else { return }
        guard let bytes else {
            outputs.append(
                .report(.error, "\(read.path) is damaged, and is replaced by a new snapshot. Check this node's disk"))
            let damaged = transfers[index].snapshot
            for transfer in transfers where transfer.snapshot == damaged {
                giveUp(transfer, "its file is damaged", view)
            }
            return
        }
        transfers[index].isReading = false
        send(bytes, at: index, view)
        readNextChunk(at: index)
    }

    private mutating func readNextChunk(at index: Int) {
        let transfer = transfers[index]
        let remaining = transfer.snapshot.size - transfer.nextOffset
        guard !transfer.isReading, remaining > 0, transfer.chunkEnds.count < Self.window else { return }
        transfers[index].isReading = true
        outputs.append(
            .read(
                SnapshotRead(
                    path: transfer.snapshot.path, offset: transfer.nextOffset,
                    count: Int(min(UInt64(chunkBytes), remaining)), member: transfer.member, transfer: transfer.number))
        )
    }

    // MARK: Steps

    private mutating func send(_ bytes: [UInt8], at index: Int, _ view: View) {
        let transfer = transfers[index]
        // A newer snapshot may restart a transfer in the turn in which this node steps down, and its term is then
        // the next leader's.
        guard view.isLeader, let member = view.members[transfer.member] else { return }
        transfers[index].pauseEnd = .never
        if !bytes.isEmpty { transfers[index].chunkEnds.append(transfer.nextOffset + UInt64(bytes.count)) }
        let chunk = InstallSnapshot(
            position: transfer.snapshot.position, size: transfer.snapshot.size, checksum: transfer.snapshot.checksum,
            offset: transfer.nextOffset, bytes: bytes)
        outputs.append(.send(chunk, to: member, transfer: transfer.number))
    }

    /// Ignores the responses and reads that are still to come, and asks the follower again at `end`.
    private mutating func abandonChunks(at index: Int, pausingUntil end: Instant = .never) {
        lastNumber += 1
        transfers[index].number = lastNumber
        transfers[index].chunkEnds = []
        transfers[index].isReading = false
        transfers[index].pauseEnd = end
    }

    private mutating func giveUp(_ transfer: Transfer, _ reason: String, _ view: View) {
        end(transfer.member)
        let name = view.members[transfer.member]?.name ?? "member \(transfer.member)"
        let index = transfer.snapshot.position.index
        outputs.append(.report(.warning, "cannot send the snapshot of index \(index) to \(name): \(reason). Retrying"))
        outputs.append(.engine(.snapshotFailed(to: transfer.member)))
    }

    private mutating func end(_ member: Member.Number) { transfers.removeAll { $0.member == member } }

    private func index(of number: UInt64) -> Int? { transfers.firstIndex { $0.number == number } }
}
