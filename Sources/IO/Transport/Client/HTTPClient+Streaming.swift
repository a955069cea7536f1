public import HTTP
import Reactor

/// Bodies that are sent or taken in parts.
extension HTTPClient {
    /// Sends a request whose body comes from `source`, as fast as the server takes it. Use a separate client for it.
    ///
    /// - Parameters:
    ///   - silenceMilliseconds: the time limit for each part, and for the response after the last.
    ///   - source: returns the next bytes, none at the end, or nil to close the client.
    public func upload(
        _ request: HTTPClientRequest, silenceMilliseconds: UInt64, from source: @escaping () -> [UInt8]?,
        completion: @escaping Completion
    ) {
        self.silenceMilliseconds = silenceMilliseconds
        enqueue(request, timeoutMilliseconds: silenceMilliseconds, .whole(completion), source: source)
    }

    /// Goes on with an upload. Between two parts an early response is heard.
    func sendPart() {
        guard case .connected(let tcp) = state, !tcp.isCongested, let exchange = inFlight.last,
            let source = exchange.source
        else { return }
        guard let part = source() else { return close() }
        if part.isEmpty { exchange.source = nil }
        tcp.write(RequestEncoder.encode(part: part, of: exchange.request))
        expectMore(of: exchange)
        loop.deferLong { [weak self] in self?.sendPart() }
    }

    /// Sends a request whose response is delivered in parts. All later requests wait until it has ended, so use a separate client for a
    /// long stream, and close that client to cancel it.
    ///
    /// - Parameters:
    ///   - timeoutMilliseconds: the time limit for the head of the response.
    ///   - silenceMilliseconds: the time limit without data after that, pauses not counted.
    public func stream(
        _ request: HTTPClientRequest, timeoutMilliseconds: UInt64, silenceMilliseconds: UInt64,
        to receiver: ResponseReceiver
    ) {
        self.silenceMilliseconds = silenceMilliseconds
        enqueue(request, timeoutMilliseconds: timeoutMilliseconds, .parts(receiver))
    }

    /// Stops reading until `resumeReading()`, so that TCP slows the server down.
    public func pauseReading() {
        guard !isPaused else { return }
        isPaused = true
        for exchange in inFlight { exchange.deadline = .max }
        if case .connected(let tcp) = state { tcp.stopReading() }
    }

    public func resumeReading() {
        guard isPaused else { return }
        isPaused = false
        for exchange in inFlight { expectMore(of: exchange) }
        if case .connected(let tcp) = state { tcp.startReading() }
    }

    /// Restarts the time limit of a stream.
    func expectMore(of exchange: HTTPExchange) {
        exchange.deadline = isPaused ? .max : loop.nowNanoseconds + silenceMilliseconds * 1_000_000
        if !isPaused { arm(for: exchange.deadline) }
    }
}

/// Receives a response in parts, of any length. Called from the loop; `onEnd` comes last, exactly once.
public struct ResponseReceiver {
    /// Called with status and headers.
    public var onHead: (HTTPClientResponse) -> Void
    /// Called with the next bytes of the body. After `HTTPClient.pauseReading()` some more may still come.
    public var onBody: ([UInt8]) -> Void
    /// Called when the response is complete, or with the error that ended it.
    public var onEnd: (Result<Void, HTTPClientError>) -> Void

    public init(
        onHead: @escaping (HTTPClientResponse) -> Void, onBody: @escaping ([UInt8]) -> Void,
        onEnd: @escaping (Result<Void, HTTPClientError>) -> Void
    ) {
        self.onHead = onHead
        self.onBody = onBody
        self.onEnd = onEnd
    }
}
