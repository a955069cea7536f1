import API
import Bytes
import HTTP
import Raft
import Reactor
import Replica
import TLS
import Transport

/// One upload whose body comes in parts. The socket is read only while the budget has room for another chunk.
final class HeapUpload {
    private enum Stage {
        case idle
        /// The next chunk is being read.
        case reading
        case logging
        case over
    }

    private let transfer: ContentsRequest.Transfer
    private let call: UploadCall
    private let caller: Caller
    private let handle: ResponseHandle
    private let transfers: HeapTransfers
    private let share = ChunkBudget.Share()
    private let hasher = SHA256.Hasher()
    private var registration: OpenCalls.Call?
    private var stage = Stage.idle
    private var cutter = ChunkCutter()
    private var isRead = false
    private var size: UInt64 = 0
    /// The chunks that no majority holds yet.
    private var unheld = 0

    init(
        _ transfer: ContentsRequest.Transfer, _ call: UploadCall, by caller: Caller, _ handle: ResponseHandle,
        _ transfers: HeapTransfers
    ) {
        self.transfer = transfer
        self.call = call
        self.caller = caller
        self.handle = handle
        self.transfers = transfers
    }

    func start() {
        do {
            registration = try transfers.openCalls.open(.transfer, by: caller) { [self] in end(APIError($0).response) }
        } catch {
            return handle.respond(APIError(error).response)
        }
        share.onTurn = advance
        share.onOverdue = { [self] in
            guard unheld == 0 else { return }
            guard stage == .reading else {
                return end(APIError.overloaded("too many uploads run at this node; retry later").response)
            }
            let message = "the body comes too slowly while other uploads wait; nothing was changed"
            end(.error(.requestTimeout, code: "too_slow", message: message))
        }
        handle.onClose { [self] in end(nil) }
        advance()
    }

    private func advance() {
        guard stage == .idle else { return }
        if isRead, cutter.isEmpty {
            if unheld == 0 { finish() }
        } else if transfers.uploadBudget.take(for: share) {
            stage = .reading
            readChunk()
        }
    }

    private func readChunk() {
        guard let chunk = cutter.next(isEnd: isRead) ?? (isRead ? [] : nil) else {
            return transfers.uploadPacer.schedule(byteCount: cutter.wantedCount) { [self] in
                if stage == .reading { handle.readPart(cutter.wantedCount, received) }
            }
        }
        (stage, unheld) = (.idle, unheld + 1)
        transfers.worker.submit(.digests, { [hasher] in hasher.add(chunk) }) { [self] in
            guard stage != .over else { return }
            transfers.replica.ask(.contents(.add(chunk, to: transfer)), by: .nodeOperator, then: held)
        }
        advance()
    }

    private func received(_ bytes: [UInt8], isLast: Bool) {
        guard stage == .reading else { return }
        transfers.uploadPacer.refund(byteCount: cutter.wantedCount - bytes.count)
        size += UInt64(bytes.count)
        do throws(APIError) {
            try call.checkSize(size)
        } catch {
            return end(error.response)
        }
        isRead = isLast
        cutter.add(bytes)
        readChunk()
    }

    private func held(_ answer: Answer) {
        guard stage != .over else { return }
        guard case .done = answer else { return end(answer.refusal) }
        unheld -= 1
        transfers.uploadBudget.release(of: share)
        advance()
    }

    private func finish() {
        stage = .logging
        // From here on the write may take effect, so only the replica may report its outcome.
        transfers.openCalls.close(registration.take())
        let digest = ContentDigest(sha256: hasher.finish())
        do throws(APIError) {
            try call.checkDigest(digest)
        } catch {
            return end(error.response)
        }
        transfers.replica.ask(.contents(.finish(transfer, digest: digest, call.operation, key: call.key)), by: caller) {
            [self] in
            end(UploadCall.response(to: $0))
        }
    }

    /// - Parameter response: `nil` if the client is gone.
    private func end(_ response: HTTPResponse?) {
        guard stage != .over else { return }
        stage = .over
        transfers.openCalls.close(registration.take())
        transfers.uploadBudget.close(share)
        transfers.replica.ask(.contents(.end(transfer)), by: .nodeOperator) { _ in }
        if let response { handle.respond(response) }
    }
}
