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

    /// True if the client accepts nothing while others wait for its permits. The kernel's queue counts: it has
    /// megabytes, so a slow client may read for seconds before the socket is writable again.
    func isStallingOthers(now: UInt64) -> Bool {
        let held = http2?.permits ?? permits
        guard !held.isEmpty, tcp.pendingBytes > 0 else {
            permitProgress = nil
            return false
        }
        let acknowledged = writtenBytes - tcp.pendingBytes - tcp.kernelQueueBytes
        guard let progress = permitProgress, progress.byteCount == acknowledged else {
            permitProgress = (acknowledged, now)
            return false
        }
        return now - progress.at >= server.options.contendedStallMilliseconds * 1_000_000
            && held.contains(where: \.isAwaited)
    }

    /// Returns the permits once the output is sent, and lets the next large response ask for one.
    func settleLargeResponses() {
        if connection.outputBytes == 0, !tcp.isCongested { permits = [] }
        if let first = connection.firstUnanswered { laterResponses.removeValue(forKey: first)?() }
    }
}
