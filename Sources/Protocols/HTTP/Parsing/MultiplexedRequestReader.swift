import Bytes

/// Reads the request of one HTTP/2 stream. It translates the stream into HTTP/1.1 for a `RequestParser`, so that both
/// versions have the same policy and limits. After an error it must not be used again.
public struct MultiplexedRequestReader {
    public enum Event {
        /// The client waits for status 100 before it sends the body.
        case needContinue
        case request(HTTPRequest)
        /// The bytes that ``MultiplexedRequestReader/wantPart(_:)`` has asked for.
        case part([UInt8], isLast: Bool)
    }

    /// Smaller frames are merged up to this size, since each array has an overhead.
    private static let mergedBytes: Int = 4 << 10

    private var parser: RequestParser
    /// The parser's input, and its position there.
    private var text: [UInt8] = []
    private var offset: Int = 0
    /// The body that follows `text`: `frames`, then `tail`.
    private var frames: Deque<[UInt8]> = Deque()
    private var tail: [UInt8] = []
    private var isChunked: Bool = false
    private var declaredBytes: Int?
    private var hasEnded: Bool = false
    /// The event that completes the request. It waits for the end of the stream, which confirms the length.
    private var lastEvent: Event?
    private var isParsed: Bool = false

    /// The size of the body so far, and of the part that is not parsed yet.
    public private(set) var receivedBytes: Int = 0
    public private(set) var unreadBytes: Int = 0

    public init(limits: HTTPLimits, policy: ((HTTPRequest) -> RequestPolicy)?) {
        parser = RequestParser(limits: limits, policy: policy)
    }

    /// The request whose body is incomplete or was rejected.
    public var partial: HTTPRequest? {
        if case .request(let request) = lastEvent { request } else { parser.partial }
    }

    /// True while the client is expected to send more.
    public var awaitsInput: Bool { !hasEnded && (!parser.isInParts || parser.partBytes > 0) }

    /// Must be called first.
    /// - Parameter hasBody: false if the stream has ended with these fields.
    public mutating func begin(_ fields: [(name: [UInt8], value: [UInt8])], hasBody: Bool) throws(HTTPParseError) {
        let head: MultiplexedHead = try MultiplexedHead(fields)
        isChunked = hasBody && head.length == nil
        // The parser rejects a malformed length.
        declaredBytes = head.length.flatMap { Int(String(decoding: $0, as: UTF8.self)) }
        text = try head.text(isChunked: isChunked)
    }

    public mutating func receive(_ bytes: [UInt8]) throws(HTTPParseError) {
        receivedBytes += bytes.count
        guard receivedBytes <= declaredBytes ?? .max, isChunked || declaredBytes != nil else {
            throw .badRequest("the request's body is longer than its Content-Length")
        }
        unreadBytes += bytes.count
        if tail.count >= MultiplexedRequestReader.mergedBytes { frames.append(takeTail()) }
        if tail.isEmpty { tail = bytes } else { tail += bytes }
    }

    public mutating func receiveEnd(hasDigestTrailer: Bool = false) throws(HTTPParseError) {
        guard !hasDigestTrailer else { throw .digestInTrailer }
        guard receivedBytes >= declaredBytes ?? 0 else {
            throw .badRequest("the request body is shorter than its declared length")
        }
        hasEnded = true
    }

    /// Asks for the next part of a body that comes in parts: `count` bytes, fewer only at its end.
    /// - Returns: true if the client waits for status 100.
    public mutating func wantPart(_ count: Int) -> Bool { parser.isInParts && parser.wantPart(count) }

    /// Returns `nil` if more input is needed, or no part is wanted.
    public mutating func next() throws(HTTPParseError) -> Event? {
        while !isParsed, !parser.isInParts || parser.partBytes > 0, offset < text.count || loadText() {
            guard let event = try parse() else { continue }
            isParsed = parser.phase == .idle
            guard isParsed else { return event }
            lastEvent = event
            text = []
        }
        return hasEnded ? lastEvent.take() : nil
    }

    private mutating func parse() throws(HTTPParseError) -> Event? {
        let input: [UInt8] = text
        if parser.isInParts {
            guard let part = try parser.nextPart(input.span, from: &offset) else { return nil }
            return .part(part, isLast: !parser.isInParts)
        }
        switch try parser.next(input.span, from: &offset) {
        case .needContinue: return .needContinue
        case .request(let request): return .request(request)
        case nil: return nil
        }
    }

    /// - Returns: false if no input is left.
    private mutating func loadText() -> Bool {
        let bytes: [UInt8] = frames.popFirst() ?? takeTail()
        unreadBytes -= bytes.count
        offset = 0
        text = []
        text.appendPart(bytes, isChunk: isChunked)
        if text.isEmpty, isChunked, hasEnded { text = Array("0\r\n\r\n".utf8) }
        return !text.isEmpty
    }

    private mutating func takeTail() -> [UInt8] {
        defer { tail = [] }
        return tail
    }
}
