import HTTP
import Reactor

// Whole responses, and their permits from the server's budget.

extension ServerSession {
    /// Asks the budget once all earlier requests are answered. Before that, the permit could not be returned, while
    /// an earlier response might be waiting for it.
    func reserve(
        _ byteCount: Int, isEstimate: Bool, isStreamed: Bool, for id: ServerConnection.RequestID,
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
        _ response: HTTPResponse, to id: ServerConnection.RequestID, holding permit: ResponseBudget.Permit?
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
