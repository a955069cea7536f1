import HTTP
import Reactor
import Transport

extension ClusterClient {
    /// The end of a streamed response.
    enum StreamEnd {
        /// The answer is complete.
        case complete
        /// The receiver has stopped it.
        case stopped
        /// The node responded with another status than 200.
        case refused(ServerError)
        /// The connection failed or was lost.
        case lost(HTTPClientError)
    }

    /// The time without data after which a node counts as failed. A watch gets an event at least every 10 s.
    private static let silenceMilliseconds: UInt64 = 30_000
    private static let headMilliseconds: UInt64 = 5_000

    /// Sends a request to one node on a separate connection, until the response ends.
    ///
    /// - Parameter take: called with the next bytes of the body; returns false to stop.
    func stream(_ request: HTTPClientRequest, from address: Endpoint, _ take: @escaping ([UInt8]) -> Bool) -> StreamEnd
    {
        let client = nodes.client(at: address)
        defer { client.close() }
        let reception = Reception(nodes.loop, take)
        client.stream(
            request, timeoutMilliseconds: ClusterClient.headMilliseconds,
            silenceMilliseconds: ClusterClient.silenceMilliseconds,
            to: ResponseReceiver(
                onHead: { reception.begin($0) }, onBody: { reception.add($0) }, onEnd: { reception.end($0) }))
        nodes.loop.run()
        return reception.outcome ?? .stopped
    }

    /// Receives server-sent events until `take` returns false, and fails over between the nodes.
    /// - Parameter request: returns the request that resumes after the last event.
    func followEvents(
        of subject: String, at endpoints: String, _ request: () -> HTTPClientRequest,
        take: @escaping (EventStreamParser.Event) -> Bool
    ) throws {
        var silentSince = nodes.loop.nowNanoseconds
        while true {
            var denial: ToolFailure?
            var hasProgressed = false
            for address in try findClientAddresses() {
                var parser = EventStreamParser()
                hasProgressed = false
                let end = stream(request(), from: address) { bytes in
                    // After an error the node closes the connection, and the next request gets the status.
                    for event in parser.add(bytes) where event.name != "error" && event.name != "failed" {
                        hasProgressed = true
                        guard take(event) else { return false }
                    }
                    return true
                }
                if hasProgressed { silentSince = nodes.loop.nowNanoseconds }
                switch end {
                case .stopped: return
                // Another node may accept the token.
                case .refused(let refusal) where refusal.status.code == 401:
                    denial = nodes.access.failure(refusal, from: address)
                case .refused(let refusal) where refusal.status.hundreds == 4:
                    throw nodes.access.failure(refusal, from: address)
                case .refused, .complete, .lost: continue
                }
            }
            if let denial, !hasProgressed { throw denial }
            guard (nodes.loop.nowNanoseconds - silentSince) / 1_000_000 < timeoutMilliseconds else {
                throw ToolFailure(
                    "cannot resume \(subject): no node at \(endpoints) is available", ToolExit.unavailable)
            }
            forgetClientAddresses()
            nodes.pause(milliseconds: 100)
        }
    }

    /// The state of one streamed response.
    private final class Reception {
        private(set) var outcome: StreamEnd?
        private let loop: EventLoop
        private let take: ([UInt8]) -> Bool
        private var status: HTTPStatus?
        /// The body of an error response.
        private var message: [UInt8] = []

        private static let maxMessageBytes = 64 << 10

        init(_ loop: EventLoop, _ take: @escaping ([UInt8]) -> Bool) {
            self.loop = loop
            self.take = take
        }

        func begin(_ head: HTTPClientResponse) { status = head.status }

        func add(_ bytes: [UInt8]) {
            guard outcome == nil else { return }
            if status == .ok {
                if !take(bytes) { finish(.stopped) }
            } else if message.count < Reception.maxMessageBytes {
                message += bytes
            }
        }

        func end(_ result: Result<Void, HTTPClientError>) {
            guard outcome == nil else { return }
            switch (result, status) {
            case (.failure(let error), _): finish(.lost(error))
            case (.success, .some(let status)) where status != .ok: finish(.refused(ServerError(status, body: message)))
            case (.success, _): finish(.complete)
            }
        }

        private func finish(_ outcome: StreamEnd) {
            self.outcome = outcome
            loop.stop()
        }
    }
}
