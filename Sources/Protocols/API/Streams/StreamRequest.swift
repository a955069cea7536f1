public import HTTP
import StateMachine

/// `GET /v1/sessions/NAME/stream`, in the read format of the Durable Streams protocol.
public struct StreamRequest {
    enum Mode { case page, longPoll, events }

    enum Start: Equatable {
        case first, now
        case offset(StreamOffset)
        case index(next: UInt64, epoch: UInt64?)
    }

    /// The limit of `wait`, and the duration of a long poll.
    static let maximumSeconds: UInt64 = 20
    /// The cursor at the end of a closed log.
    static let finalCursor: String = "closed"
    /// The protocol counts intervals of 20 s from 2024-10-09; Unix milliseconds.
    private static let cursorEpoch: UInt64 = 1_728_432_000_000

    let name: [UInt8]
    let caller: Caller
    let mode: Mode
    let start: Start
    let fields: SessionFields
    let sendsValues: Bool
    /// The time to wait for the log to appear, or for a lost writer's successor, in milliseconds.
    let wait: UInt64
    /// The cursor for the response, which is greater than the client's.
    let cursor: String
    /// True if the client polls a log that it was told is closed.
    let repeatsFinalPoll: Bool
    private let http: HTTPRequest

    /// - Throws: 400, 403, or the 204 that stops an `EventSource` after the last event.
    public init(_ request: APIRequest) throws(APIError) {
        name = try request.name()
        caller = request.caller
        http = request.http
        do throws(Forbidden) { try caller.requireRead(.sessions, name) } catch { throw APIError(error) }
        mode = http.method == .head ? .page : try Self.mode(request)
        start = http.method == .head ? .now : try Self.start(request)
        fields = try Sessions.fields(request)
        sendsValues = try request.flag("values") ?? false
        wait = try request.time("wait", within: 0...Self.maximumSeconds) ?? 0
        let echoed = request.text("cursor")
        let interval = (max(request.clock(), Self.cursorEpoch) - Self.cursorEpoch) / 20_000
        cursor = String(max(interval, (echoed.flatMap { UInt64($0) } ?? 0) &+ 1))
        repeatsFinalPoll = echoed == Self.finalCursor
        if mode == .events, request.lastEventID?.hasSuffix(StreamOffset.endSuffix) == true {
            throw APIError(HTTPResponse(.noContent, headers: ServerSentEvents.head.headers))
        }
    }

    private static func mode(_ request: APIRequest) throws(APIError) -> Mode {
        switch request.text("live") {
        case nil: return .page
        case "long-poll": return .longPoll
        case "sse": return .events
        default: throw .badRequest("invalid_query", "live must be `long-poll` or `sse`")
        }
    }

    private static func start(_ request: APIRequest) throws(APIError) -> Start {
        if let id = request.lastEventID, !id.isEmpty {
            if id == "-1" { return .first }
            guard let offset = StreamOffset(id) else {
                throw .badRequest("invalid_event_id", "Last-Event-ID must be the id of an event of this stream")
            }
            return .offset(offset)
        }
        switch request.text("offset") {
        case "-1": return .first
        case "now": return .now
        case let text?:
            guard let offset = StreamOffset(text) else {
                throw .badRequest("invalid_query", "offset must be -1, now, or an offset from an earlier response")
            }
            return .offset(offset)
        case nil:
            let epoch = try request.number("epoch")
            guard let last = try request.number("start_after") else { return .first }
            // Before disk format 7, reads report epoch 0.
            return .index(next: min(last, .max - 1) + 1, epoch: epoch == 0 ? nil : epoch)
        }
    }

    func response(to error: APIError) -> HTTPResponse { Self.response(to: error, of: http) }

    /// An `EventSource` gives up after a 503, so it gets an empty stream and reconnects.
    public static func response(to error: APIError, of request: HTTPRequest) -> HTTPResponse {
        let headers = request.headers
        guard error.response.status == .serviceUnavailable,
            QueryParameters(request.query)?.first("live") == Array("sse".utf8),
            headers.first("last-event-id") != nil || headers.first("accept") == ServerSentEvents.head.contentType
        else {
            // Browsers cache a 410 indefinitely.
            var response = error.response
            if response.status != .noContent { response.headers.append(HTTPHeader("Cache-Control", "no-store")) }
            return response
        }
        let head = ServerSentEvents.head
        return HTTPResponse(
            .ok, contentType: head.contentType, headers: head.headers,
            body: ServerSentEvents.retry(afterMilliseconds: 1000))
    }
}

extension APIRequest {
    /// Polyfills of `EventSource` send it in the query.
    fileprivate var lastEventID: String? { http.headers.first("last-event-id") ?? text("lastEventId") }

    fileprivate func text(_ name: String) -> String? {
        parameters.first(name).map { String(decoding: $0, as: UTF8.self) }
    }
}
