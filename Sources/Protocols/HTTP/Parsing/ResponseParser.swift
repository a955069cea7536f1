import Bytes

/// An incremental parser of HTTP/1 responses for a client (RFC 9112).
///
/// Interim responses (1xx) are skipped. After an error it must not be used again.
public struct ResponseParser {
    private enum State {
        case head
        case fixedBody(remaining: Int)
        case chunkedBody
        /// The body ends with the connection (RFC 9112, section 6.3, last rule).
        case bodyUntilEnd
    }

    private let limits: HTTPLimits
    private var state = State.head
    private var section: SectionReader
    private var chunks: ChunkedDecoder
    /// The response whose body is arriving.
    var partial: HTTPClientResponse?
    /// True once `takeHead()` has returned its head.
    var isHeadTaken = false
    /// The size limit of its body, in bytes.
    private var bodyLimit = 0

    public init(limits: HTTPLimits = HTTPLimits()) {
        self.limits = limits
        section = SectionReader(.head, limits: limits)
        chunks = ChunkedDecoder(bodyLimit: limits.bodyBytes, limits: limits)
    }

    /// True if no byte of the next response has arrived.
    public var isIdle: Bool {
        guard case .head = state else { return false }
        return section.isEmpty
    }

    /// Parses input from `offset` on until a response is complete, and moves `offset` past the bytes read.
    ///
    /// - Parameters:
    ///   - isHead: true for the response to HEAD, whose length describes a body that is not sent.
    ///   - isBounded: false to accept a body of any length, which `takeBody()` must then remove after each call.
    /// - Returns: nil if all input was read.
    public mutating func next(
        _ input: Span<UInt8>, from offset: inout Int, isHead: Bool, isBounded: Bool = true
    ) throws(HTTPParseError) -> HTTPClientResponse? {
        bodyLimit = isBounded ? limits.bodyBytes : .max
        while true {
            switch state {
            case .head:
                guard offset < input.count, try section.read(input, from: &offset) else { return nil }
                if let response = try finishHead(isHead: isHead) { return response }
            case .fixedBody(let remaining):
                let count = min(remaining, input.count - offset)
                partial?.body.append(input, in: offset..<offset + count)
                offset += count
                state = .fixedBody(remaining: remaining - count)
                return count == remaining ? finish() : nil
            case .chunkedBody:
                guard var response = partial else { invariantFailure("a body without a head") }
                partial = nil
                let isComplete = try chunks.decode(input, from: &offset, into: &response.body)
                partial = response
                return isComplete ? finish() : nil
            case .bodyUntilEnd:
                guard input.count - offset <= bodyLimit - (partial?.body.count ?? 0) else { throw tooLarge }
                partial?.body.append(input, in: offset..<input.count)
                offset = input.count
                return nil
            }
        }
    }

    /// To be called at the end of the connection.
    ///
    /// - Returns: the response whose body this completes, if there is one.
    /// - Throws: if a response is cut off.
    public mutating func end() throws(HTTPParseError) -> HTTPClientResponse? {
        if case .bodyUntilEnd = state { return finish() }
        guard isIdle else { throw .badRequest("the connection closed in the middle of a response") }
        return nil
    }

    private var tooLarge: HTTPParseError {
        HTTPParseError(.contentTooLarge, "the response body is larger than \(limits.bodyBytes) bytes")
    }

    private mutating func finishHead(isHead: Bool) throws(HTTPParseError) -> HTTPClientResponse? {
        let head = section.take()
        let (version, status, end) = try ResponseParser.statusLine(head.bytes, from: head.firstLineStart)
        let fields = try HeaderFieldParser.parse(head.bytes, from: end, count: head.lineCount - 1)
        let headers = HTTPHeaders(bytes: head.bytes, fields: fields)
        let framing = try MessageFraming(headers)
        if status.hundreds == 1 {
            guard status.code != 101 else { throw .badRequest("the server switched protocols unexpectedly") }
            return nil
        }
        let response = HTTPClientResponse(status: status, headers: headers, keepAlive: framing.keepsAlive(version))
        guard status.allowsBody, !isHead else { return response }
        partial = response
        if framing.isChunked {
            state = .chunkedBody
            chunks = ChunkedDecoder(bodyLimit: bodyLimit, limits: limits)
        } else if let length = framing.contentLength {
            guard length <= bodyLimit else { throw tooLarge }
            state = .fixedBody(remaining: length)
        } else {
            state = .bodyUntilEnd
            partial?.keepAlive = false
        }
        return nil
    }

    private mutating func finish() -> HTTPClientResponse {
        guard let response = partial else { invariantFailure("a body without a head") }
        partial = nil
        state = .head
        return response
    }

    /// Parses `HTTP/1.1 SP three digits SP reason CR LF`. Without a reason the last space may be missing.
    private static func statusLine(
        _ bytes: [UInt8], from start: Int
    ) throws(HTTPParseError) -> (version: HTTPVersion, status: HTTPStatus, end: Int) {
        guard let version = try HTTPVersion(bytes, at: start, endsIn: ASCII.space) else {
            throw .badRequest("the response does not start with an HTTP version")
        }
        let digits = bytes[(start + 9)...].prefix(3)
        let code = digits.reduce(0) { $0 * 10 + Int($1) - 0x30 }
        guard digits.allSatisfy(ASCII.isDigit), (100...599).contains(code) else {
            throw .badRequest("the response has no valid status")
        }
        var position = start + 12
        if bytes[position] == ASCII.space { position = bytes.span.endOfFieldContent(from: position) }
        guard bytes[position] == ASCII.carriageReturn, bytes[position + 1] == ASCII.lineFeed else {
            throw .badRequest("the status line contains a control character")
        }
        return (version, HTTPStatus(UInt16(code)), position + 2)
    }
}

/// Responses that are taken in parts.
extension ResponseParser {
    /// Returns the head of the response whose body is arriving, once.
    mutating func takeHead() -> HTTPClientResponse? {
        guard !isHeadTaken, var head = partial else { return nil }
        isHeadTaken = true
        head.body = []
        return head
    }

    /// Removes and returns the part of the body that has arrived.
    mutating func takeBody() -> [UInt8] {
        var taken: [UInt8] = []
        if var head = partial {
            partial = nil
            swap(&taken, &head.body)
            partial = head
        }
        return taken
    }
}
