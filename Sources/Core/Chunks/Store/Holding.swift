import Bytes
import DataFiles
import PeerProtocol
import Raft

/// A request to hold a chunk that has no response yet.
struct PendingHold {
    enum Sender {
        case member(PeerHeader, token: UInt64)
        /// An upload at this node, which is a holder like any other.
        case upload(Upload.HoldRequest)
    }

    let request: Hold
    let sender: Sender
}

extension ChunkStore {
    /// Gets a chunk onto this disk, and promises to keep it. An existing file is read first, since it may be corrupt.
    func hold(_ hold: PendingHold, _ view: ClusterView) {
        if hold.request.isRenewal { return settle(hold, view) }
        if let reason = lackOfSpace(for: hold.request.chunk, isRewrite: hold.request.isRewrite, now: view.now) {
            return respond(.noRoom(reason: reason), to: hold, now: view.now)
        }
        guard !writer.isCongested else { return respond(.missing, to: hold, now: view.now) }
        fetch(hold.request.chunk.id, for: .hold(hold), view)
    }

    /// Responds according to the disk, or waits if the chunk is being written.
    func settle(_ hold: PendingHold, _ view: ClusterView) {
        let chunk: Chunk = hold.request.chunk
        if ledger.has(chunk.id) {
            ledger.mark(chunk.id, max(hold.request.sweep, view.sweep))
            respond(.held, to: hold, now: view.now)
        } else if !writer.add(hold) {
            let reason: String? = lackOfSpace(for: chunk, isRewrite: hold.request.isRewrite, now: view.now)
            respond(reason.map(ChunkResponse.noRoom) ?? .missing, to: hold, now: view.now)
        }
    }

    private func respond(_ response: ChunkResponse, to hold: PendingHold, now: Instant) {
        let id: Chunk.ID = hold.request.chunk.id
        invariant(response != .held || ledger[id]?.file == .durable, "the chunk \(id) was promised before its fsync")
        switch hold.sender {
        case .member(let header, let token): reply(response, to: header, token: token)
        case .upload(let request): holdAnswered(request, response, now: now)
        }
    }
}
