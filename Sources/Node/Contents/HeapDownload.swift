import API
import DataFiles
import Raft
import ReplicaTypes
import StateMachine
import Transport

/// One download. Chunks are read ahead as far as the budget allows. The head waits for the first, so that contents out of reach get an
/// error; a later failure resets the connection. An evicted download drops its chunks, and reads them again when its client is ready.
final class HeapDownload {
    /// The size of a chunk up to which it is answered like the value of a key, without a turn in the budget.
    private static let smallBytes = 64 << 10
    /// The unit in which chunks go to the connection, whose buffer is outside the budget.
    private static let sliceBytes: Int = 128 << 10

    private let transfer: ContentsRequest.Transfer
    private let plan: DownloadCall.Plan
    private let caller: Caller
    private let handle: ResponseHandle
    private let transfers: HeapTransfers
    private let share = ChunkBudget.Share()
    private var registration: OpenCalls.Call?
    private var stream: ResponseStream?
    private var isOver = false
    private var isEvicted: Bool = false
    /// The numbers of extents that were asked for, and that were given to the stream completely.
    private var (asked, written) = (0, 0)
    /// The bytes of the next extent that the stream has got.
    private var offset: Int = 0
    /// The chunks that were read and not written, by their places.
    private var ready: [Int: [UInt8]] = [:]

    init(
        _ transfer: ContentsRequest.Transfer, _ plan: DownloadCall.Plan, by caller: Caller, _ handle: ResponseHandle,
        _ transfers: HeapTransfers
    ) {
        self.transfer = transfer
        self.plan = plan
        self.caller = caller
        self.handle = handle
        self.transfers = transfers
    }

    private var isSmall: Bool { plan.extents.count == 1 && plan.extents[0].chunk.size <= HeapDownload.smallBytes }

    func start() {
        guard !plan.extents.isEmpty else { return handle.stream(plan.head, length: plan.length) { _ in }.end() }
        do {
            registration = try transfers.openCalls.open(.transfer, by: caller) { [self] in fail(APIError($0)) }
        } catch {
            return handle.respond(APIError(error).response)
        }
        if !isSmall {
            transfers.replica.ask(.contents(.keep(plan.extents.map(\.chunk), for: transfer)), by: .nodeOperator) { _ in
            }
        }
        share.onTurn = advance
        share.onEviction = evict
        share.onRejection = { [self] _ in fail(.overloaded("too many downloads are running on this node; retry later"))
        }
        handle.onClose(end)
        advance()
    }

    private func advance() {
        while !isOver, let stream, stream.isWritable {
            transfers.downloadBudget.setBlocked(false, share)
            isEvicted = false
            guard written < plan.extents.count else {
                end()
                return stream.end()
            }
            guard let chunk = ready[written] else { break }
            writeSlice(of: chunk, to: stream)
        }
        if stream?.isWritable == false { transfers.downloadBudget.setBlocked(true, share) }
        while !isOver, !isEvicted, asked < plan.extents.count, isSmall || transfers.downloadBudget.take(for: share) {
            let place = asked
            asked += 1
            transfers.replica.ask(.contents(.read(plan.extents[place].chunk.id)), by: .nodeOperator) { [self] in
                received($0, at: place)
            }
        }
    }

    private func writeSlice(of chunk: [UInt8], to stream: ResponseStream) {
        let rest = chunk[plan.extents[written].range].dropFirst(offset)
        let slice = rest.prefix(HeapDownload.sliceBytes)
        offset += slice.count
        if slice.count == rest.count {
            ready[written] = nil
            (written, offset) = (written + 1, 0)
            if !isSmall { transfers.downloadBudget.release(of: share) }
        }
        stream.write(slice.count == chunk.count ? chunk : Array(slice))
    }

    private func evict() -> Bool {
        // A chunk that is being read would arrive outside the budget.
        guard ready.count == asked - written else { return false }
        transfers.downloadBudget.release(ready.count, of: share)
        (isEvicted, ready, asked) = (true, [:], written)
        return true
    }

    private func received(_ answer: Answer, at place: Int) {
        guard !isOver else { return }
        guard case .bytes(let bytes) = answer, bytes.count == plan.extents[place].chunk.size else {
            return fail(APIError(answer))
        }
        ready[place] = bytes
        if place == 0, stream == nil { stream = handle.stream(plan.head, length: plan.length, onEvent: take) }
        advance()
    }

    private func take(_ event: ResponseStream.Event) {
        switch event {
        case .writable: advance()
        case .stalled: fail(.overloaded("the client is not reading the response"))
        // The client may have closed only its sending side, and the server allows time to finish.
        case .clientEnded, .serverStops: break
        case .closed: end()
        }
    }

    private func fail(_ error: APIError) {
        if let stream { stream.abort() } else { handle.respond(error.response) }
        end()
    }

    private func end() {
        guard !isOver else { return }
        (isOver, ready) = (true, [:])
        transfers.openCalls.close(registration.take())
        transfers.downloadBudget.close(share)
        if !isSmall { transfers.replica.ask(.contents(.end(transfer)), by: .nodeOperator) { _ in } }
    }
}
