import Bytes
import CNGHTTP2

/// The server side of one HTTP/2 connection (RFC 9113), without I/O: bytes in, events and bytes out. Frames, windows and HPACK are nghttp2's.
public final class HTTP2Connection {
    public enum Event {
        /// The head of a request is complete.
        case request(HTTP2Stream)
        /// For a claimed stream the slice retains all input of one ``receive(_:)``: copy any part that is kept.
        case data(HTTP2Stream, ArraySlice<UInt8>)
        /// The request is complete.
        case end(HTTP2Stream)
        /// All that was written to a stream that goes on is framed.
        case drained(HTTP2Stream)
        /// The stream is over, in order or by a reset. The last event.
        case closed(HTTP2Stream)

        public var stream: HTTP2Stream {
            switch self {
            case .request(let stream), .data(let stream, _), .end(let stream), .drained(let stream),
                .closed(let stream):
                stream
            }
        }
    }

    /// The first bytes of a client's preface. No request of HTTP/1 begins so.
    public static let opening = Array("PRI ".utf8)
    /// Not a few hundred: Go's clients wait silently for a free stream, and each watch may take one.
    public static let maximumStreams = 10_000
    /// More than a head of HTTP/1 may have. A larger head resets its stream.
    public static let maximumHeaderBytes = 64 << 10
    /// A kept field is cut to so many bytes: with HPACK one byte repeats 4 KiB, on each stream.
    public static let maximumFieldBytes = 128
    /// The resets that a client may send at once, or make this side send (CVE-2023-44487, CVE-2025-8671), and how many more each second.
    /// Each response earns one, and to reset a stream that has one is free: so end all watches and renewals of Go's clients.
    public static let resets = (burst: 1000, rate: 33)
    /// The bytes that a client may send ahead, on a stream and on the connection.
    private static let window: Int32 = 4 << 20
    /// The same for a stream that is not claimed, once it has used its first window.
    private static let unclaimedWindow: Int = 1 << 20

    private(set) var session: OpaquePointer?
    var keptFields: KeptFields
    let claims: (HTTP2Stream) -> Bool
    /// The fields of the head that is arriving.
    var head: HTTP2Head = HTTP2Head()
    /// The size of its stream's fields as RFC 9113, section 6.5.2 counts it.
    var headerBytes: Int = 0
    var isPost: Bool = false
    /// The id of its stream; `nil` between heads.
    public internal(set) var incompleteHead: Int32?
    /// The ids of the streams whose request has outlasted its response, in this second and in the one before.
    var halfClosed: (recent: [Int32], due: [Int32]) = ([], [])
    private(set) var isGoingAway: Bool = false
    /// The open streams, each at its ``HTTP2Stream/place``. nghttp2 refers to them without owning them.
    var streams: [HTTP2Stream] = []
    var input: SharedInput = SharedInput()
    var events: [Event] = []
    /// The resets that are left.
    var resetCredit = HTTP2Connection.resets.burst
    private var hasFailed = false
    /// The sum over the streams.
    public internal(set) var pendingBytes = 0
    /// The number of open streams whose response is complete.
    public internal(set) var finishingStreams = 0

    /// - Parameters:
    ///   - keptFields: the names of the request fields in ``HTTP2Stream/fields``.
    ///   - claims: called when a head is complete. If true, its other fields are dropped, and the stream's window opens
    ///     by itself. If false, see ``HTTP2Stream/takeHead()`` and ``openWindow(of:unreadBytes:)``.
    public init(keeping keptFields: [[UInt8]], claims: @escaping (HTTP2Stream) -> Bool = { _ in true }) {
        self.keptFields = KeptFields(names: keptFields)
        self.claims = claims
        var options: OpaquePointer?
        allocated(nghttp2_option_new(&options))
        defer { nghttp2_option_del(options) }
        // etcd's clients send a whole URL as `:authority`, which HTTP forbids. The owner checks the fields.
        nghttp2_option_set_no_http_messaging(options, 1)
        nghttp2_option_set_no_closed_streams(options, 1)
        nghttp2_option_set_no_auto_window_update(options, 1)
        // `resetCredit` stands in for this limit, which counts every reset.
        nghttp2_option_set_stream_reset_rate_limit(options, .max, 0)
        // Floods of CONTINUATION frames, of settings, and of pings whose answers nobody reads.
        nghttp2_option_set_max_continuations(options, 8)
        nghttp2_option_set_max_settings(options, 32)
        nghttp2_option_set_max_outbound_ack(options, 100)
        var allocator: nghttp2_mem = cnghttp2_caching_allocator()
        let owner: UnsafeMutableRawPointer = Unmanaged.passUnretained(self).toOpaque()
        allocated(nghttp2_session_server_new3(&session, Self.callbacks, owner, options, &allocator))
        let settings = [
            (NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, Self.maximumStreams),
            (NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, Self.maximumHeaderBytes),
            (NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, Int(Self.window)),
            // Enables the priorities of RFC 9218, by which streams take turns.
            (NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1),
        ].map { nghttp2_settings_entry(settings_id: Int32($0.rawValue), value: UInt32($1)) }
        check(nghttp2_submit_settings(session, 0, settings, settings.count))
        check(nghttp2_session_set_local_window_size(session, 0, 0, Self.window))
    }

    deinit { nghttp2_session_del(session) }

    /// True if the connection is to be closed after the bytes that ``takeOutput(atMost:)`` has returned.
    public var isFinished: Bool {
        hasFailed || nghttp2_session_want_read(session) == 0 && nghttp2_session_want_write(session) == 0
    }

    /// Ascending by their ids.
    public var openStreams: [HTTP2Stream] { streams.sorted { $0.id < $1.id } }

    public func receive(_ bytes: UnsafeRawBufferPointer) {
        guard !hasFailed else { return }
        input = SharedInput(bytes)
        hasFailed = nghttp2_session_mem_recv(session, bytes.baseAddress, bytes.count) < 0
        input = SharedInput()
    }

    /// The next bytes to send: whole frames, until there are `limit` bytes or more.
    public func takeOutput(atMost limit: Int) -> [UInt8] {
        var output: [UInt8] = []
        while !hasFailed, output.count < limit {
            var start: UnsafePointer<UInt8>?
            let count = nghttp2_session_mem_send(session, &start)
            hasFailed = count < 0
            guard count > 0 else { break }
            if output.isEmpty { output.reserveCapacity(min(pendingBytes + 48 * finishingStreams, limit) + 512) }
            output += UnsafeBufferPointer(start: start, count: count)
        }
        return output
    }

    /// The events of receiving and sending since the last call.
    public func takeEvents() -> [Event] {
        guard !events.isEmpty else { return [] }
        var taken: [Event] = []
        taken.reserveCapacity(events.count)
        swap(&taken, &events)
        return taken
    }

    /// Lets the client send more on a stream that is not claimed.
    /// - Parameter unreadBytes: the part of its body that the owner has received and not consumed.
    public func openWindow(of stream: HTTP2Stream, unreadBytes: Int) {
        guard nghttp2_session_get_stream_remote_close(session, stream.id) == 0 else { return }
        let ahead: Int =
            unreadBytes + Int(nghttp2_session_get_stream_local_window_size(session, stream.id))
        guard ahead <= Self.unclaimedWindow / 2 else { return }
        check(nghttp2_submit_window_update(session, 0, stream.id, Int32(Self.unclaimedWindow - ahead)))
    }

    // MARK: Responses

    /// Sends a head of status 1xx.
    public func sendInterim(_ head: HTTP2Fields, to stream: HTTP2Stream) {
        guard !stream.isClosed else { return }
        check(nghttp2_submit_headers(session, 0, stream.id, nil, head.pairs, head.pairs.count, nil))
    }

    /// Appends to the body of a response, which begins with `head` if it has not yet.
    public func write(_ bytes: consuming [UInt8], to stream: HTTP2Stream, head: HTTP2Fields) {
        append(bytes, to: stream)
        guard !stream.hasResponded, !stream.isClosed, !stream.isComplete else { return }
        stream.hasResponded = true
        earnResets(1)
        var provider = Self.provider
        check(nghttp2_submit_response(session, stream.id, head.pairs, head.pairs.count, &provider))
    }

    /// Appends to the body of a response that has begun.
    public func append(_ bytes: consuming [UInt8], to stream: HTTP2Stream) {
        guard !stream.isClosed, !stream.isComplete else { return }
        pendingBytes += bytes.count
        stream.append(bytes)
        resume(stream)
    }

    /// Ends a response that has begun, without trailers.
    public func end(_ stream: HTTP2Stream) {
        guard !stream.isClosed, !stream.isComplete else { return }
        stream.isComplete = true
        finishingStreams += 1
        resume(stream)
    }

    /// Ends a response with these trailers. If nothing was written they are all of it, and must have `:status`.
    public func finish(_ stream: HTTP2Stream, _ trailers: HTTP2Fields) {
        guard !stream.isClosed, !stream.isComplete else { return }
        stream.trailers = trailers
        end(stream)
        guard !stream.hasResponded else { return }
        check(nghttp2_submit_response(session, stream.id, trailers.pairs, trailers.pairs.count, nil))
    }

    /// Drops the responses of a connection that has closed.
    public func discardOutput() {
        for stream in streams { stream.close() }
        pendingBytes = 0
    }

    /// Ends a stream. After a complete response that is no error: the rest of the request is not needed (RFC 9113,
    /// section 8.1).
    public func reset(_ stream: HTTP2Stream) {
        guard !stream.isClosed, !stream.isReset else { return }
        stream.isReset = true
        let code: nghttp2_error_code = stream.isAnswered ? NGHTTP2_NO_ERROR : NGHTTP2_CANCEL
        check(nghttp2_submit_rst_stream(session, 0, stream.id, code.rawValue))
    }

    private func resume(_ stream: HTTP2Stream) {
        guard stream.isDeferred else { return }
        stream.isDeferred = false
        check(nghttp2_session_resume_data(session, stream.id))
    }

    // MARK: The connection

    public func ping() { check(nghttp2_submit_ping(session, 0, nil)) }

    /// Asks the client to open new streams elsewhere, and still takes those that are on their way (RFC 9113, section 6.8).
    public func announceGoAway() { check(nghttp2_submit_shutdown_notice(session)) }

    /// Takes no new streams; the client opens them elsewhere. The connection is finished when the open ones are.
    public func goAway() {
        guard !isGoingAway else { return }
        isGoingAway = true
        resetStreams(halfClosed.due + halfClosed.recent)
        check(
            nghttp2_submit_goaway(
                session, 0, nghttp2_session_get_last_proc_stream_id(session), NGHTTP2_NO_ERROR.rawValue, nil, 0))
    }

    /// Must be called about once a second.
    /// - Returns: true if it may have made output.
    @discardableResult
    public func secondPassed() -> Bool {
        earnResets(Self.resets.rate)
        let due: [Int32] = halfClosed.due
        halfClosed = ([], halfClosed.recent)
        resetStreams(due)
        return !due.isEmpty
    }

    private func resetStreams(_ ids: [Int32]) {
        for id in ids { if let stream = stream(id) { reset(stream) } }
    }

    private func earnResets(_ count: Int) { resetCredit = min(Self.resets.burst, resetCredit + count) }

    /// An error that is not fatal is of one stream, which is closing.
    private func check(_ status: Int32) { if nghttp2_is_fatal(status) != 0 { hasFailed = true } }
}

func allocated(_ status: Int32) { invariant(status == 0, "nghttp2 has no memory") }
