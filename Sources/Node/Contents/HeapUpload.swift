import API
import Bytes
import DataFiles
import HTTP
import Reactor
import ReplicaTypes
import TLS
import Transport

/// One upload whose body comes in parts. The socket is read only while the budget has room for another chunk.
///
/// An evicted upload collects its next chunk in a spool file instead, and then asks for room again.
final class HeapUpload {
    /// The unit in which the body is read. The connection buffers one part outside the budget.
    private static let partBytes: Int = 128 << 10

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
    /// The size of the spool file; `nil` unless the upload is evicted.
    private var spooled: Int?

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
        share.onEviction = evict
        share.onRejection = { [self] rejection in
            guard rejection == .tooSlow else {
                return end(APIError.overloaded("too many uploads are running on this node; retry later").response)
            }
            let message =
                "too many slow uploads are running on this node, and this one has stalled longest; nothing was changed"
            end(.error(.requestTimeout, code: "too_slow", message: message))
        }
        handle.onClose { [self] in end(nil) }
        advance()
    }

    private func advance() {
        guard stage == .idle else { return }
        if isRead, cutter.isEmpty, spooled == nil {
            if unheld == 0 { finish() }
        } else if cutter.count > HeapUpload.partBytes {
            // A spool file may hold more than one chunk.
            transfers.uploadBudget.split(share)
            readChunk()
        } else if transfers.uploadBudget.take(for: share) {
            if spooled == nil { readChunk() } else { unspool() }
        }
    }

    private func readChunk() {
        stage = .reading
        guard let chunk = cutter.next(isEnd: isRead) ?? (isRead ? [] : nil) else { return readPart() }
        (stage, unheld) = (.idle, unheld + 1)
        transfers.worker.submit(.digests, { [hasher] in hasher.add(chunk) }) { [self] in
            guard stage != .over else { return }
            transfers.replica.ask(.contents(.add(chunk, to: transfer)), by: .nodeOperator, then: held)
        }
        advance()
    }

    private func readPart() {
        transfers.uploadPacer.schedule(byteCount: HeapUpload.partBytes) { [self] in
            guard stage == .reading else { return }
            transfers.uploadBudget.setBlocked(true, share)
            handle.readPart(HeapUpload.partBytes, received)
        }
    }

    private func received(_ bytes: [UInt8], isLast: Bool) {
        guard stage == .reading else { return }
        transfers.uploadBudget.setBlocked(false, share)
        transfers.uploadPacer.refund(byteCount: HeapUpload.partBytes - bytes.count)
        size += UInt64(bytes.count)
        do throws(APIError) {
            try call.checkSize(size)
        } catch {
            return end(error.response)
        }
        isRead = isLast
        guard spooled != nil else {
            cutter.add(bytes)
            return readChunk()
        }
        spool(bytes) { [self] in
            guard isRead || spooled ?? 0 >= ChunkCutter.sizes.upperBound else { return readPart() }
            stage = .idle
            advance()
        }
    }

    // MARK: Eviction

    private func evict() -> Bool {
        guard spooled == nil else { return false }
        spooled = 0
        spool(cutter.takePending()) { [self] in transfers.uploadBudget.release(of: share) }
        return true
    }

    private func spool(_ bytes: [UInt8], then next: @escaping () -> Void) {
        guard let offset = spooled, !bytes.isEmpty else { return next() }
        spooled = offset + bytes.count
        perform(.write(bytes, offset: offset)) { _ in next() }
    }

    private func unspool() {
        stage = .reading
        guard let count = spooled, count > 0 else {
            spooled = nil
            return readChunk()
        }
        perform(.take(count: count)) { [self] bytes in
            spooled = nil
            cutter.add(bytes)
            readChunk()
        }
    }

    private func perform(_ action: SpoolJob.Action, then next: @escaping ([UInt8]) -> Void) {
        transfers.replica.spool(SpoolJob(transfer: transfer, action: action)) { [self] result in
            guard stage != .over else { return }
            switch result {
            case .done(let bytes): next(bytes)
            case .failed(let reason):
                end(APIError.overloaded("this node cannot buffer a slow upload (\(reason)); use another node").response)
            }
        }
    }

    // MARK: Completion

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
        if spooled ?? 0 > 0 { perform(.remove) { _ in } }
        transfers.replica.ask(.contents(.end(transfer)), by: .nodeOperator) { _ in }
        if let response { handle.respond(response) }
    }
}
