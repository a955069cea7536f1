import Raft
import StateMachine

/// A request to hold a chunk that is not answered yet.
struct PendingHold {
    enum Asker {
        case member(PeerHeader, token: UInt64)
        /// An upload at this node, which is a holder like any other.
        case upload(Upload.Ticket)
    }

    let request: Hold
    let asker: Asker
}

extension Replica {
    /// Gets a chunk onto this disk, and promises to keep it. A file that is there already is read first: it may be rotten.
    func hold(_ request: Hold, for asker: PendingHold.Asker, now: Instant) {
        let (hold, id) = (PendingHold(request: request, asker: asker), request.chunk.id)
        if request.isRenewal { return settle(hold, now: now) }
        if let reason = roomRefusal(of: request.chunk, now: now) {
            return answer(hold, .noRoom(reason: reason), now: now)
        }
        guard !contents.writer.isCongested else { return answer(hold, .missing, now: now) }
        fetch(id, for: .hold(hold), now: now)
    }

    /// Answers by what the disk has, or will have once the chunk is written.
    func settle(_ hold: PendingHold, now: Instant) {
        let chunk = hold.request.chunk
        if contents.ledger.has(chunk.id) {
            contents.ledger.mark(chunk.id, max(hold.request.sweep, stateMachine.contents.sweep))
            answer(hold, .held, now: now)
        } else if !contents.writer.add(hold) {
            answer(hold, roomRefusal(of: chunk, now: now).map(ChunkResponse.noRoom) ?? .missing, now: now)
        }
    }

    private func answer(_ hold: PendingHold, _ response: ChunkResponse, now: Instant) {
        switch hold.asker {
        case .member(let header, let token): reply(.chunks(response), to: header, token: token)
        case .upload(let ticket): holdAnswered(ticket, response, now: now)
        }
    }
}
