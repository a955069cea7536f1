import ArgumentParser
import Backups
import Bytes
import DataFiles
import HTTP
import Raft
import Transport

/// The downloads of a backup.
extension ClusterClient {
    /// The limits of the chunk requests that are in flight together.
    private static let chunkWindow: (count: Int, bytes: Int) = (32, 16 << 20)

    /// Receives a snapshot. If its node fails, it starts over at another one, whose snapshot has a later revision.
    func snapshot(into sink: any ByteSink) throws -> ReceivedSnapshot {
        var denial: ToolFailure?
        var answer: String?
        var reason: String = "no node with a client port is reachable"
        // The second round covers an election.
        for round in 0..<2 {
            for address in try findClientAddresses() {
                let receiver: SnapshotReceiver = try SnapshotReceiver(sink)
                var time: UInt64?
                var failure: (any Error)?
                let request = HTTPClientRequest(.get, "/v1/backup", headers: [HTTPHeader("Raftd-Packs", "omit")])
                let end: StreamEnd = stream(request, from: address) { bytes in
                    time = time ?? Moment.unixMilliseconds
                    do { try receiver.add(bytes) } catch { failure = error }
                    StandardIO.progress("\(Printable.size(receiver.size)) of the snapshot received")
                    return failure == nil
                }
                switch end {
                case .complete: return try receiver.finish(time: time ?? 0)
                case .stopped: if let failure { throw failure }
                case .refused(let refusal) where refusal.isDenial: denial = nodes.access.failure(refusal, from: address)
                case .refused(let refusal): answer = "\(address) responded: \(refusal.message)"
                case .lost(let error): reason = nodes.access.reason(error, at: address)
                }
            }
            forgetClientAddresses()
            if round == 0 { nodes.pause(milliseconds: 1_000) }
        }
        let places: String = endpoints.map(\.description).joined(separator: ",")
        throw denial ?? ToolFailure("cannot get a backup from \(places): \(answer ?? reason)", ToolExit.unavailable)
    }

    /// Calls `body` with the verified bytes of each chunk, in order; `nil` for one that no reachable member has.
    func download(_ chunks: [Chunk], _ body: (Chunk, [UInt8]?) throws -> Void) throws {
        nodes.allowsSlowTransfers = true
        defer { nodes.allowsSlowTransfers = false }
        var remaining: ArraySlice<Chunk> = chunks[...]
        var failures: Int = 0
        var hasLost: Bool = false
        while !remaining.isEmpty {
            var bytes: Int = 0
            let window: ArraySlice<Chunk> = remaining.prefix(ClusterClient.chunkWindow.count).prefix {
                bytes += $0.size
                return bytes <= ClusterClient.chunkWindow.bytes
            }
            remaining = remaining.dropFirst(window.count)
            // Followers before the leader, and the next node after a failure.
            let addresses: [Endpoint] = try findClientAddresses().reversed()
            let responses: [Result<HTTPClientResponse, HTTPClientError>] =
                addresses.isEmpty
                ? []
                : nodes.ask(
                    window.map { (addresses[failures % addresses.count], $0.request) },
                    timeoutMilliseconds: timeoutMilliseconds)
            var hasFailed: Bool = false
            for (place, chunk) in window.enumerated() {
                if place < responses.count, case .success(let response) = responses[place], chunk.matches(response.body)
                {
                    try body(chunk, response.body)
                } else {
                    hasFailed = true
                    let bytes = try retry(chunk, waits: !hasLost)
                    hasLost = hasLost || bytes == nil
                    try body(chunk, bytes)
                }
            }
            if hasFailed { failures += 1 }
        }
    }

    /// Asks all nodes for a chunk.
    /// - Parameter waits: true to retry for a few seconds if none has it: its holder may be restarting.
    private func retry(_ chunk: Chunk, waits: Bool) throws -> [UInt8]? {
        for attempt in 0..<(waits ? 4 : 2) {
            if attempt > 0, waits { nodes.pause(milliseconds: 1_000) }
            let response: HTTPClientResponse
            do throws(ToolFailure) {
                response = try send(chunk.request, effect: .none)
            } catch {
                // Once more after a timeout, which a pause of this process also causes.
                guard error.status == ToolExit.unavailable, attempt == 0 else { throw error }
                continue
            }
            if try response.confirms(Absence(.chunk, Array("\(chunk.id)".utf8))) { continue }
            guard response.status == .ok else { throw ServerError(response).failure }
            if chunk.matches(response.body) { return response.body }
        }
        return nil
    }
}

extension Chunk {
    fileprivate var request: HTTPClientRequest { HTTPClientRequest(.get, "/v1/chunks/\(id)") }
}
