import API
import HTTP
import Raft
import Replica
import StateMachine
import Transport

/// One download. Chunks are read ahead as far as the budget allows. The head waits for the first, so that contents out of reach get an
/// error; a later failure resets the connection.
final class HeapDownload {
    /// The size of a chunk up to which it is answered like the value of a key, without a turn in the budget.
    private static let smallBytes = 64 << 10

    private let transfer: ContentsRequest.Transfer
    private let plan: DownloadCall.Plan
    private let caller: Caller
    private let handle: ResponseHandle
    private let transfers: HeapTransfers
    private let share = ChunkBudget.Share()
    private var registration: OpenCalls.Call?
    private var stream: ResponseStream?
    private var isOver = false
    /// The numbers of extents that were asked for, given to the stream, and taken by the socket.
    private var (asked, written, taken) = (0, 0, 0)
    /// The bytes of those that were read and not written, by their places.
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
        if plan.extents.count > 1 {
            transfers.replica.ask(.contents(.keep(plan.extents.map(\.chunk), for: transfer)), by: .nodeOperator) { _ in
            }
        }
        share.onTurn = advance
        share.onOverdue = { [self] in fail(.overloaded("too many downloads run at this node; retry later")) }
        handle.onClose(end)
        advance()
    }

    private func advance() {
        while !isOver, let stream, stream.isWritable {
            if !isSmall, taken < written { transfers.downloadBudget.release(written - taken, of: share) }
            taken = written
            guard taken < plan.extents.count else {
                end()
                return stream.end()
            }
            guard let bytes = ready.removeValue(forKey: written) else { break }
            written += 1
            stream.write(bytes)
        }
        while !isOver, asked < plan.extents.count, isSmall || transfers.downloadBudget.take(for: share) {
            let place = asked
            asked += 1
            transfers.replica.ask(.contents(.read(plan.extents[place].chunk.id)), by: .nodeOperator) { [self] in
                received($0, at: place)
            }
        }
    }

    private func received(_ answer: Answer, at place: Int) {
        guard !isOver else { return }
        let extent = plan.extents[place]
        guard case .bytes(let bytes) = answer, bytes.count == extent.chunk.size else { return fail(APIError(answer)) }
        ready[place] = extent.range.count == bytes.count ? bytes : Array(bytes[extent.range])
        if place == 0 { stream = handle.stream(plan.head, length: plan.length, onEvent: take) }
        advance()
    }

    private func take(_ event: ResponseStream.Event) {
        switch event {
        case .writable: advance()
        case .stalled: fail(.overloaded("the client takes nothing"))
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
        if plan.extents.count > 1 { transfers.replica.ask(.contents(.end(transfer)), by: .nodeOperator) { _ in } }
    }
}
