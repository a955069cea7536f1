import Bytes

/// A strict, incremental parser of HTTP/1 requests for a server (RFC 9112).
///
/// Its result does not depend on how the input is split. After an error it must not be used again, since the start of the next message is
/// unknown.
public struct RequestParser {
    public enum Event {
        /// The head has arrived, and the client waits for `100 Continue` before it sends the body.
        case needContinue
        case request(HTTPRequest)
    }

    /// The part of a message to which the next byte belongs.
    public enum Phase: Sendable {
        /// Between requests: no byte of the next one has arrived.
        case idle
        case head, body
    }

    private enum State {
        case head
        case fixedBody(remaining: Int)
        case chunkedBody
    }

    private let limits: HTTPLimits
    private let policy: ((HTTPRequest) -> RequestPolicy)?
    private var state = State.head
    private var section: SectionReader
    private var chunks: ChunkedDecoder
    /// The request whose body is arriving, or was refused.
    private(set) var partial: HTTPRequest?
    /// The size limit of its body, the reader of a larger one, and the number of bytes passed to that.
    private var keptBytes = 0
    private var skim: RequestPolicy.Skimmer?
    private var skimmedBytes = 0
    /// True from the request whose body comes in parts to the last of them.
    private(set) var isInParts = false
    /// The size of the part that is wanted, 0 while none is, and what has arrived of it.
    private(set) var partBytes = 0
    private var part: [UInt8] = []
    private var isContinueAwaited = false

    /// - Parameter policy: decides from a request's head how to receive it; nil applies `limits` alone.
    public init(limits: HTTPLimits = HTTPLimits(), policy: ((HTTPRequest) -> RequestPolicy)? = nil) {
        self.limits = limits
        self.policy = policy
        section = SectionReader(.head, limits: limits)
        chunks = ChunkedDecoder(bodyLimit: limits.bodyBytes, limits: limits)
    }

    public var phase: Phase {
        guard case .head = state else { return .body }
        return section.isEmpty ? .idle : .head
    }

    /// The received size of the body that is arriving, unless that comes in parts.
    var bufferedBodyBytes: Int { if case .head = state { 0 } else { partial?.body.count ?? 0 } }

    /// Parses input from `offset` on until an event is complete, and moves `offset` past the bytes read.
    ///
    /// - Returns: nil if all input was read and no event is complete.
    /// - Throws: the error to send before the connection closes.
    public mutating func next(_ input: Span<UInt8>, from offset: inout Int) throws(HTTPParseError) -> Event? {
        switch state {
        case .head:
            guard offset < input.count, try section.read(input, from: &offset) else { return nil }
            if let event = try finishHead() { return event }
            return try next(input, from: &offset)
        case .fixedBody(let remaining):
            let count = min(remaining, input.count - offset)
            // Grows in large steps, but only in proportion to what has arrived.
            if let received = partial?.body.count, received + count > partial?.body.capacity ?? 0, skim == nil {
                partial?.body.reserveCapacity(min(received + remaining, 4 * (received + count)))
            }
            partial?.body.append(input, in: offset..<offset + count)
            offset += count
            state = .fixedBody(remaining: remaining - count)
            return try finishBody(isComplete: count == remaining)
        case .chunkedBody:
            guard var request = partial else { invariantFailure("a body without a head") }
            partial = nil
            let isComplete: Bool
            do throws(HTTPParseError) {
                isComplete = try chunks.decode(input, from: &offset, into: &request.body)
                if chunks.hasDigestTrailer { throw .digestInTrailer }
            } catch {
                // For the error response, which may name the request.
                partial = request
                throw error
            }
            partial = request
            return try finishBody(isComplete: isComplete)
        }
    }

    /// Says how many bytes the next part shall have.
    /// - Returns: true if the client waits for `100 Continue`.
    mutating func wantPart(_ count: Int) -> Bool {
        defer { isContinueAwaited = false }
        partBytes = count
        if case .fixedBody(let remaining) = state { part.reserveCapacity(min(count, remaining)) }
        return isContinueAwaited
    }

    /// Takes the place of ``next(_:from:)`` while a body comes in parts.
    /// - Returns: nil if all input was read and the part is not complete.
    mutating func nextPart(_ input: Span<UInt8>, from offset: inout Int) throws(HTTPParseError) -> [UInt8]? {
        var isComplete = false
        while !isComplete, part.count < partBytes {
            guard offset < input.count else { return nil }
            let end = min(input.count, offset + partBytes - part.count)
            if case .fixedBody(let remaining) = state {
                let count = min(remaining, end - offset)
                part.append(input, in: offset..<offset + count)
                offset += count
                (state, isComplete) = (.fixedBody(remaining: remaining - count), count == remaining)
            } else {
                isComplete = try chunks.decode(input.extracting(0..<end), from: &offset, into: &part)
                if chunks.hasDigestTrailer { throw .digestInTrailer }
            }
        }
        if isComplete { (state, partial, isInParts) = (.head, nil, false) }
        defer { (part, partBytes) = ([], 0) }
        return part
    }

    private mutating func finishHead() throws(HTTPParseError) -> Event? {
        let head = section.take()
        var (request, framing) = try RequestHead.parse(head.bytes, from: head.firstLineStart, lineCount: head.lineCount)
        let policy = policy?(request) ?? RequestPolicy(bodyBytes: limits.bodyBytes)
        request.route = policy.route
        request.mayStream = policy.mayStream
        request.responseHeaders = policy.responseHeaders
        let waits = try waitsForContinue(request, framing)
        if !framing.isChunked, framing.contentLength ?? 0 == 0 { return .request(request) }

        let limit = policy.bodyBytes
        partial = request
        if let refusal = policy.bodyRefusal { throw refusal }
        if policy.takesParts, framing.contentLength ?? .max > limit {
            state = framing.contentLength.map(State.fixedBody) ?? .chunkedBody
            chunks = ChunkedDecoder(bodyLimit: .max, limits: limits)
            (isInParts, isContinueAwaited, request.comesInParts) = (true, waits, true)
            return .request(request)
        }
        (keptBytes, skimmedBytes, skim) = (limit, 0, policy.skimmer)
        if let length = framing.contentLength {
            guard length <= limit || skim != nil else {
                throw HTTPParseError(
                    .contentTooLarge, "the body of \(length) bytes is larger than \(limit)\(policy.limitAdvice)")
            }
            state = .fixedBody(remaining: length)
            // Not all at once for a large body: a client may announce much and send nothing.
            partial?.body.reserveCapacity(min(length, 64 << 10))
        } else {
            state = .chunkedBody
            chunks = ChunkedDecoder(bodyLimit: skim == nil ? limit : limits.skimmedBytes, limits: limits)
        }
        return waits ? .needContinue : nil
    }

    /// True if the client waits for `100 Continue` (RFC 9110, section 10.1.1). An HTTP/1.0 client never does.
    private func waitsForContinue(_ request: HTTPRequest, _ framing: MessageFraming) throws(HTTPParseError) -> Bool {
        guard request.version == .http11, let expectation = framing.expectation else { return false }
        guard request.headers.bytes.equalsIgnoringCase("100-continue", in: expectation) else {
            throw HTTPParseError(.expectationFailed, "the only supported expectation is 100-continue")
        }
        return true
    }

    /// Returns the request once its body is complete. A body that exceeds its limit is passed to `skim` piece by piece, then refused with
    /// 413.
    private mutating func finishBody(isComplete: Bool) throws(HTTPParseError) -> Event? {
        guard let skim, let body = partial?.body, skimmedBytes + body.count > keptBytes else {
            return isComplete ? .request(finish()) : nil
        }
        skimmedBytes += body.count
        let found = skim(body)
        partial?.body = found ?? []
        guard found == nil, !isComplete, skimmedBytes < limits.skimmedBytes else {
            throw HTTPParseError(.contentTooLarge, "the body is larger than \(keptBytes) bytes")
        }
        return nil
    }

    private mutating func finish() -> HTTPRequest {
        guard let request = partial.take() else { invariantFailure("a body without a head") }
        state = .head
        return request
    }
}

extension HTTPParseError {
    /// Handlers do not see trailers, so such a body would be stored without the check that its sender expects.
    static var digestInTrailer: HTTPParseError {
        HTTPParseError(
            .badRequest, code: "invalid_digest",
            "a digest in a trailer cannot be verified. Nothing was changed; send it in a header", headers: [])
    }
}
