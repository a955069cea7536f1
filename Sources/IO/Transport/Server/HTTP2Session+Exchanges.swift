import HTTP
import HTTP2

// The streams that go to the server's handler, and their limits.
extension HTTP2Session {
    /// Passes an event to the exchange of its stream.
    func dispatch(_ event: HTTP2Connection.Event, of stream: HTTP2Stream) {
        if case .request = event { return begin(stream) }
        guard let exchange = stream.context as? HTTP2Exchange else { return }
        exchange.take(event)
        if case .closed = event { exchanges[ObjectIdentifier(exchange)] = nil }
    }

    private func begin(_ stream: HTTP2Stream) {
        guard isConnected, !stream.isClosed else { return }
        let exchange: HTTP2Exchange = HTTP2Exchange(stream, of: self)
        // A request may hold as much as a connection of HTTP/1, so it has the same limit.
        guard load.requests < ExchangeLoad.freeRequests || server.exchangeLoad.requests < options.maxConnections else {
            return exchange.begin(
                overload: HTTP2Session.overload("\(options.maxConnections) HTTP/2 requests are open"))
        }
        stream.context = exchange
        stream.isResetByOwner = true
        exchanges[ObjectIdentifier(exchange)] = exchange
        exchange.begin(overload: nil)
    }

    /// The error for a body of this size if it must not grow. It cannot wait: incomplete bodies would block each other.
    func overload(ofBody byteCount: Int) -> HTTPParseError? {
        guard byteCount > 0, server.exchangeLoad.bodyBytes > options.multiplexedBodyBytes,
            load.bodyBytes - byteCount > ExchangeLoad.freeBytes
        else { return nil }
        return HTTP2Session.overload("the open HTTP/2 requests have \(options.multiplexedBodyBytes) bytes")
    }

    private static func overload(_ reason: String) -> HTTPParseError {
        HTTPParseError(
            .serviceUnavailable, code: "overloaded", "\(reason), which is the limit; try again later",
            headers: [HTTPHeader("Retry-After", "1")])
    }

    /// True if reading must wait for handlers. Windows alone do not suffice, since each stream begins with a large one.
    var isReadAhead: Bool {
        load.unreadBytes > ExchangeLoad.freeBytes && server.exchangeLoad.unreadBytes > options.readAheadBytes
    }

    func replace(_ old: ExchangeLoad, with new: ExchangeLoad) {
        load.replace(old, with: new)
        server.exchangeLoad.replace(old, with: new)
        if new.unreadBytes < old.unreadBytes { plan() }
    }

    // MARK: Output; `HTTP2Connection` describes these operations

    func openWindow(of stream: HTTP2Stream, unreadBytes: Int) {
        connection.openWindow(of: stream, unreadBytes: unreadBytes)
        plan()
    }

    func sendContinue(to stream: HTTP2Stream) {
        connection.sendInterim(HTTP2Fields([(":status", "100")]), to: stream)
        plan()
    }

    func append(_ bytes: [UInt8], to stream: HTTP2Stream) {
        connection.append(bytes, to: stream)
        plan()
    }

    func end(_ stream: HTTP2Stream) {
        connection.end(stream)
        plan()
    }

    func reset(_ stream: HTTP2Stream) {
        connection.reset(stream)
        plan()
    }
}
