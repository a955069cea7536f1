import Bytes
import HTTP
import Reactor

// Whole responses. A large one waits for room in the server's budget, and is encoded on a worker.

extension ServerSession {
    func respond(_ id: ServerConnection.RequestID, _ response: HTTPResponse) {
        let byteCount: Int = response.bodyByteCount
        guard byteCount > ResponseHandle.largeBytes else { return deliver(response, to: id) }
        guard !response.isLate else { return respond(id, byteCount: byteCount) { response } }
        reserve(byteCount, for: id) { [self] permit in
            server.loop.deferLong(isUrgent: server.options.isUrgent) { [self] in
                deliver(response, to: id, holding: permit)
            }
        }
    }

    /// - Parameter byteCount: an estimate.
    func respond(_ id: ServerConnection.RequestID, byteCount: Int, _ make: @escaping @Sendable () -> HTTPResponse) {
        reserve(byteCount, isEstimate: true, for: id) { [self] permit in
            server.workers.run(.short, while: { [self] in isConnected }) {
                make().inPieces()
            } then: { [self] response in
                permit.settle(byteCount: response.bodyByteCount)
                deliver(response, to: id, holding: permit)
            }
        }
    }

    /// The same for a part of a stream.
    func write(
        _ id: ServerConnection.RequestID, byteCount: Int, _ make: @escaping @Sendable () -> [UInt8],
        then written: @escaping () -> Void
    ) {
        reserve(byteCount, isEstimate: true, isStreamed: true, for: id) { [self] permit in
            server.workers.run(.short, while: { [self] in isOpen(id) }) {
                [[UInt8]](cutting: make())
            } then: { [self] pieces in
                permit.settle(byteCount: pieces.byteCount)
                write(id, pieces: pieces, holding: permit)
                written()
            }
        }
    }

    /// Asks the budget once all earlier requests are answered. Before that, the permit could not be returned, while
    /// an earlier response might be waiting for it.
    func reserve(
        _ byteCount: Int, isEstimate: Bool = false, isStreamed: Bool = false, for id: ServerConnection.RequestID,
        then granted: @escaping (ResponseBudget.Permit) -> Void
    ) {
        guard stage == .open, let first = connection.firstUnanswered, first <= id else { return }
        let ask: () -> Void = { [self] in
            account.reserve(
                byteCount, isEstimate: isEstimate, isStreamed: isStreamed, while: { [self] in isConnected },
                then: granted)
        }
        if first == id { ask() } else { laterResponses[id] = ask }
    }

    func deliver(
        _ response: HTTPResponse, to id: ServerConnection.RequestID, holding permit: ResponseBudget.Permit? = nil
    ) {
        guard stage == .open, connection.respond(id, response, now: server.loop.nowNanoseconds) else { return }
        permit?.keep(response.pieces ?? [])
        if let permit { permits.append(permit) }
        server.counters.count(response.status)
        if !closeHooks.isEmpty { closeHooks[id] = nil }
        if !isHandling { settle() }
    }

    /// Returns the permits once the output is sent, and lets the next large response ask for one.
    func settleLargeResponses() {
        if connection.outputBytes == 0, !tcp.isCongested { permits = [] }
        if let first = connection.firstUnanswered { laterResponses.removeValue(forKey: first)?() }
    }
}
