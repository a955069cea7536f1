import Bytes

/// The server side of one HTTP/1.1 connection, without I/O. It parses requests and encodes responses.
///
/// Requests may be pipelined and answered in any order; responses are sent in the order of the requests (RFC 9112, section 9.3.2). The
/// owner moves the bytes, passes the time (monotonic nanoseconds) and closes the connection once `isFinished`.
///
/// A response is given whole (`respond`) or as a stream (`startStream`). Streams are buffered here without limit, so a writer should stop
/// while its stream is not writable.
public struct ServerConnection {
    /// Identifies a request of this connection.
    public struct RequestID: Hashable, Comparable, Sendable {
        let sequence: UInt64

        public static var first: RequestID { RequestID(sequence: 0) }

        public static func < (left: RequestID, right: RequestID) -> Bool { left.sequence < right.sequence }
    }

    public enum Event {
        case request(RequestID, HTTPRequest)
        /// The bytes that ``ServerConnection/readPart(of:count:now:)`` has asked for.
        case part([UInt8], isLast: Bool)
        /// The client's message was refused. The error response is already in the output, and the connection ends after it.
        case rejected(HTTPParseError)
    }

    enum Input {
        case open
        /// The client has closed its sending side but may still read.
        case ended
        /// All further input is dropped.
        case ignored
    }

    let limits: HTTPLimits
    let timeouts: ServerTimeouts
    let refusal: ((HTTPParseError, HTTPRequest?) -> HTTPResponse)?
    let commonHeaders: CommonHeaders?
    var parser: RequestParser
    var input = Input.open
    /// The unanswered requests, in order: at most `limits.pipelinedRequests`, and one more for a refusal.
    var slots: [Slot] = []
    /// The sequence number of `slots[0]`.
    var firstSequence: UInt64 = 0
    /// A request with an unsafe method that waits until all earlier requests are answered.
    var heldRequest: HTTPRequest?
    /// Input that is not parsed yet, since no other request may run now.
    var heldInput: [UInt8] = []
    var output: [UInt8] = []
    /// Output that precedes `output`, and its size: large bodies are not copied.
    var pieces: Deque<[UInt8]> = Deque()
    var pieceBytes: Int = 0
    var owesContinue = false
    var isDraining = false
    var isWindingDown = false
    /// The time at which the current timeout began: since when the connection is idle, the head arrives, or the body has made no progress.
    var waitingSince: UInt64

    /// True if the connection is to be closed after the bytes that `takeOutput()` still returns.
    public internal(set) var isFinished = false
    /// True if a request was answered before its body was read: the client may still be sending.
    public internal(set) var hasUnreadBody = false

    /// - Parameters:
    ///   - policy: decides from a request's head how to receive it; nil applies `limits` alone.
    ///   - refusal: makes the response to a message that cannot be parsed, from the error and the request's head if that was parsed; nil
    ///     sends the error's own response.
    public init(
        limits: HTTPLimits = HTTPLimits(), timeouts: ServerTimeouts = ServerTimeouts(),
        policy: ((HTTPRequest) -> RequestPolicy)? = nil,
        refusal: ((HTTPParseError, HTTPRequest?) -> HTTPResponse)? = nil, commonHeaders: CommonHeaders? = nil,
        now: UInt64
    ) {
        self.limits = limits
        self.timeouts = timeouts
        self.refusal = refusal
        self.commonHeaders = commonHeaders
        parser = RequestParser(limits: limits, policy: policy)
        waitingSince = now
    }

    /// The number of requests whose response is not completely encoded.
    @inline(__always)
    public var outstanding: Int { slots.count }

    /// True while the owner should read from the socket. When it stops reading, TCP slows the client down.
    @inline(__always)
    public var wantsRead: Bool {
        // What comes after the last request is dropped. But its end tells that nobody waits for an answer any more.
        if input == .ignored { return !slots.isEmpty }
        if isReadingParts { return parser.partBytes > 0 && heldInput.isEmpty }
        return input == .open && heldRequest == nil && heldInput.isEmpty && slots.count < limits.pipelinedRequests
            && !isDrained
    }

    /// True if `resume(now:)` has something to do.
    @inline(__always)
    public var canResume: Bool {
        guard input == .open, !isDrained else { return false }
        return heldRequest == nil ? !heldInput.isEmpty && hasRoom : isAnswered
    }

    /// ``canResume``, ``wantsRead`` and the received size of the body that is arriving. It changes nothing, but a class that holds the
    /// connection would copy it for a call that does not mutate.
    public mutating func demands() -> (canResume: Bool, wantsRead: Bool, bodyBytes: Int) {
        (canResume, wantsRead, parser.bufferedBodyBytes)
    }

    /// True if another request may run now: none with an unsafe method is running, and no response may be a stream.
    @inline(__always)
    var hasRoom: Bool {
        if isReadingParts { return parser.partBytes > 0 }
        guard heldRequest == nil, slots.count < limits.pipelinedRequests else { return false }
        guard let last = slots.last, !last.isComplete else { return true }
        return !last.mayStream && (last.isSafe || limits.runsUnsafeInParallel)
    }

    @inline(__always)
    var isAnswered: Bool { slots.allSatisfy(\.isComplete) }

    /// The number of encoded bytes that wait to be taken.
    @inline(__always)
    public var outputBytes: Int { output.count + pieceBytes }

    /// The oldest request whose response is not complete.
    public var firstUnanswered: RequestID? {
        slots.firstIndex { !$0.isComplete }.map { RequestID(sequence: firstSequence + UInt64($0)) }
    }

    /// Removes and returns the next bytes to send; empty if there are none. No more than about `limits.outputBytes` are encoded ahead, so
    /// that a client that does not read costs little memory.
    public mutating func takeOutput() -> [UInt8] {
        emit()
        if let piece = pieces.popFirst() {
            pieceBytes -= piece.count
            // A copy, so that the socket's queue never has the last reference; see `ResponseBudget.Permit.keep`.
            var copy: [UInt8] = []
            copy.append(contentsOf: piece)
            return copy
        }
        var taken: [UInt8] = []
        swap(&taken, &output)
        return taken
    }

    /// Drops the output of a connection that has closed.
    public mutating func discardOutput() {
        finish()
        pieces = Deque()
        pieceBytes = 0
    }

    /// Appends to the output without copying.
    mutating func appendOutput(_ more: [[UInt8]]) {
        for piece in [output] + more where !piece.isEmpty {
            pieces.append(piece)
            pieceBytes += piece.count
        }
        output = []
    }
}

// MARK: - Time

extension ServerConnection {
    /// The time by which the client must send something, in monotonic nanoseconds; nil while the server is not waiting for the client.
    public var deadline: UInt64? {
        guard input == .open, wantsRead else { return nil }
        switch parser.phase {
        case .idle: return slots.isEmpty ? waitingSince + timeouts.idleMilliseconds * 1_000_000 : nil
        case .head: return waitingSince + timeouts.headMilliseconds * 1_000_000
        case .body: return owesContinue ? nil : waitingSince + timeouts.bodyMilliseconds * 1_000_000
        }
    }

    /// Ends a connection past its deadline: with 408 within a request, without a response between requests.
    public mutating func expire(now: UInt64) -> Event? {
        guard let deadline, now >= deadline else { return nil }
        guard parser.phase != .idle else {
            finish()
            return nil
        }
        let event = reject(.timeout(of: parser.phase == .head ? "header" : "body"))
        emit()
        return event
    }

    /// Restarts the current timeout, when the owner reads again after a pause.
    public mutating func restartClock(now: UInt64) { waitingSince = now }
}

/// The timeouts of a server that waits for a client, in milliseconds.
public struct ServerTimeouts: Sendable, Hashable {
    /// From the first byte of a head to its last; then 408.
    public var headMilliseconds: UInt64 = 10_000
    /// Without any progress of a body; then 408.
    public var bodyMilliseconds: UInt64 = 30_000
    /// Between requests; then the connection closes without a response.
    public var idleMilliseconds: UInt64 = 75_000

    public init() {}
}
