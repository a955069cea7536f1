import Bytes

/// The client side of one HTTP/1.1 connection, without I/O. It encodes requests, parses responses, and matches them in order.
public struct ClientConnection {
    /// A response, or a part of one: to the first request that has no complete response yet.
    public enum Event: Sendable {
        case answer(HTTPClientResponse)
        /// The head of a response that is delivered in parts; its `body` is empty.
        case head(HTTPClientResponse)
        /// The next bytes of the body, never empty.
        case body([UInt8])
        /// The body is complete.
        case end
    }

    /// A request without a complete response.
    private struct Pending {
        let isHead: Bool
        let takesParts: Bool
    }

    private let authority: String
    private let headers: [HTTPHeader]
    private var parser: ResponseParser
    private var output: [UInt8] = []
    private var pending: [Pending] = []

    /// True while another request may be sent: no response has announced the end of the connection.
    public private(set) var isOpen = true

    /// - Parameters:
    ///   - authority: `host:port` of the server, for `Host`.
    ///   - headers: further header fields of every request.
    public init(authority: String, headers: [HTTPHeader] = [], limits: HTTPLimits = HTTPLimits()) {
        self.authority = authority
        self.headers = headers
        parser = ResponseParser(limits: limits)
    }

    /// The number of requests without a complete response.
    public var outstanding: Int { pending.count }

    /// Encodes a request after those sent before. The connection must be open.
    ///
    /// - Parameters:
    ///   - takesParts: true to get the response in parts, of any length; false to get it whole.
    ///   - withBody: false if the caller sends the body itself, right after ``takeOutput()``.
    public mutating func send(_ request: HTTPClientRequest, takesParts: Bool = false, withBody: Bool = true) {
        invariant(isOpen, "the connection has ended")
        RequestEncoder.append(request, headers, authority: authority, withBody: withBody, to: &output)
        pending.append(Pending(isHead: request.method == .head, takesParts: takesParts))
    }

    /// Removes and returns the bytes to send.
    public mutating func takeOutput() -> [UInt8] {
        var taken: [UInt8] = []
        swap(&taken, &output)
        return taken
    }

    /// Parses bytes from the server.
    ///
    /// - Returns: the events in order, and the error that ends the connection, if any. Events before an error are valid.
    public mutating func receive(_ bytes: Span<UInt8>) -> (events: [Event], failure: HTTPParseError?) {
        var events: [Event] = []
        var offset = 0
        do throws(HTTPParseError) {
            while isOpen, offset < bytes.count || !parser.isIdle {
                guard let first = pending.first else { throw .badRequest("the server sent an unsolicited response") }
                let answer = try parser.next(
                    bytes, from: &offset, isHead: first.isHead, isBounded: !first.takesParts)
                guard let answer else {
                    if first.takesParts { addParts(to: &events) }
                    break
                }
                settle(answer, first, &events)
                isOpen = answer.keepAlive
            }
        } catch {
            isOpen = false
            return (events, error)
        }
        return (events, nil)
    }

    /// To be called when the server has closed its side.
    ///
    /// - Returns: the response that this completes, if its body ends with the connection.
    /// - Throws: if a response is cut off.
    public mutating func receiveEnd() throws(HTTPParseError) -> [Event] {
        isOpen = false
        var events: [Event] = []
        if let answer = try parser.end(), let first = pending.first { settle(answer, first, &events) }
        return events
    }

    private mutating func addParts(to events: inout [Event]) {
        if let head = parser.takeHead() { events.append(.head(head)) }
        let body = parser.takeBody()
        if !body.isEmpty { events.append(.body(body)) }
    }

    /// Reports the response to the first request, or its last part, and removes the request.
    private mutating func settle(_ answer: HTTPClientResponse, _ first: Pending, _ events: inout [Event]) {
        pending.removeFirst()
        guard first.takesParts else { return events.append(.answer(answer)) }
        let wasHeadTaken = parser.isHeadTaken
        parser.isHeadTaken = false
        if !wasHeadTaken {
            var head = answer
            head.body = []
            events.append(.head(head))
        }
        if !answer.body.isEmpty { events.append(.body(answer.body)) }
        events.append(.end)
    }
}
