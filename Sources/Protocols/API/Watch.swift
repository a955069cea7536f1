import Bytes
public import HTTP
import ReplicaTypes
public import StateMachine

/// The stream of `GET /v1/watch`: changes of keys, session logs and heaps whose names begin with a prefix, in one order.
public final class Watch: EventSource {
    /// The position at which a watch begins.
    public enum Start: Equatable {
        /// After all writes that were acknowledged when the request arrived.
        case now
        case after(EventPosition)
        /// After the last event that the client has received. With `index`, that was this entry of a batch.
        case resume(EventPosition, index: UInt64? = nil)
    }

    /// The number of events read at once.
    private static let maxEvents = 256
    private static let maxBytes = 32 << 10
    private static let jobRecordSuffixes: [[UInt8]] = [
        Array("/@raftd/replies/@progress".utf8), Array("/@raftd/replies/@calls".utf8),
    ]

    /// Whose changes are sent.
    private let scopes: [AccessRules.Scope]
    /// All matching events up to here were sent.
    private(set) var position: EventPosition
    /// The archived blocks for the next step.
    private var loaded: Result<LoadedBlocks, RequestFailure>?

    /// True if each entry of a batch, which a staged write adds, is an event.
    private let expands: Bool
    /// The batch at `position`, until its last entry is sent.
    private var batch: FeedBatch?
    /// The last entry that the client has of the batch in which it resumes.
    private let resumed: (batch: EventPosition, index: UInt64)?

    /// - Parameter index: if given, the watch begins within the batch at `position`, after this entry.
    public init(
        _ scopes: [AccessRules.Scope], after position: EventPosition, index: UInt64? = nil, expands: Bool = false
    ) {
        self.scopes = scopes
        self.position = index == nil ? position : position.previous
        self.expands = expands
        resumed = index.map { (position, $0) }
    }

    // MARK: The request

    /// The resources to watch, as far as the caller may read them: each kind whose parameter is given, or else all keys.
    /// - Throws: 403 if it may read nothing of a kind, or more than one part.
    public static func scopes(_ request: APIRequest) throws(APIError) -> [AccessRules.Scope] {
        let kinds: [(AccessRules.Resource, String)] = [(.keys, "prefix"), (.sessions, "sessions"), (.heaps, "heaps")]
        var scopes: [AccessRules.Scope] = []
        let session = request.parameters.first("session")
        if let session {
            try APIError.unlessRead("invalid_name", "the name ") { try Name.validate(session) }
            guard request.parameters.first("sessions") == nil else {
                throw .badRequest("invalid_query", "give session=NAME or sessions=PREFIX, not both")
            }
        }
        do throws(Forbidden) {
            if let session {
                try request.caller.requireRead(.sessions, session)
                scopes.append(AccessRules.Scope(resource: .sessions, name: session, isPrefix: false))
            }
            for (resource, parameter) in kinds {
                guard let prefix = request.parameters.first(parameter) else { continue }
                scopes.append(try request.caller.readable(resource, prefix: prefix))
            }
            return scopes.isEmpty ? [try request.caller.readable(.keys, prefix: [])] : scopes
        } catch {
            throw APIError(error)
        }
    }

    /// `Last-Event-ID` takes precedence over the query, since a client that reconnects repeats its first URL.
    /// - Throws: 400 for a malformed position.
    public static func start(_ request: APIRequest) throws(APIError) -> Start {
        let parts: [Substring] =
            request.http.headers.first("last-event-id")?.split(separator: "+", omittingEmptySubsequences: false) ?? []
        if parts.count == 2, let position = EventPosition(id: String(parts[0])),
            let index = Decimal.number(String(parts[1]))
        {
            return .resume(position, index: index)
        }
        if let position = try request.http.lastEventID() { return .resume(position) }
        guard let value = request.parameters.first("from_revision") else { return .now }
        let text = String(decoding: value, as: UTF8.self)
        guard let revision = Decimal.number(text) else {
            throw .badRequest("invalid_query", "from_revision must be a revision number, not `\(text)`")
        }
        return .after(.endOf(revision: revision == 0 ? 0 : revision - 1))
    }

    /// The parameter `expand`.
    public static func expands(_ request: APIRequest) throws(APIError) -> Bool { try request.flag("expand") ?? false }

    /// The error response if events after the start are no longer stored; `nil` if all are there.
    public func refusal(_ state: StateMachine) -> HTTPResponse? {
        guard let floor = state.feedFloor(of: scopes), !position.isComplete(from: floor) else { return nil }
        return .json(.gone, Watch.belowFloor(floor, revision: state.lastApplied))
    }

    /// The refusal of a position that this store has never reached: its data was replaced since, or is that of another cluster.
    public static func neverReached(_ position: EventPosition, revision: UInt64) -> APIError {
        APIError(
            .gone, "never_reached",
            "Last-Event-ID is \(position), but the store is only at revision \(revision): read the current state, then start a new watch"
        )
    }

    static func belowFloor(_ floor: UInt64, revision: UInt64) -> [UInt8] {
        let message = """
            changes are kept from revision \(floor) on; read the current state, then watch from the store's revision \
            plus 1: `revision` in a list of keys, or the Raftd-Revision header for sessions and heaps. To follow one \
            session log, use /v1/sessions/NAME/stream
            """
        return .error(message, code: "below_floor") { json in
            json.pair("floor", floor)
            json.pair("revision", revision)
        }
    }

    // MARK: EventSource

    public var interest: Interest { Interest(scopes) }

    public func pass(to position: EventPosition, listChange _: EventPosition?) {
        self.position = max(self.position, position)
    }

    public func next(_ state: StateMachine, now _: UInt64) -> EventStep {
        let end = EventPosition.endOf(revision: state.lastApplied)
        guard position < end || batch != nil else { return .events([], then: .nothing) }
        let blocks: LoadedBlocks
        do { blocks = try loaded.take()?.get() ?? [:] } catch {
            return .end(ServerSentEvents.error(APIError(error).response.body))
        }
        let batchEnd: UInt64? = batch?.indexes.upperBound
        let page: FeedPage =
            batch?.next(in: state, limit: Watch.maxEvents, maxBytes: Watch.maxBytes, loaded: blocks)
            ?? state.feed(of: scopes, after: position, limit: Watch.maxEvents, maxBytes: Watch.maxBytes, loaded: blocks)
        switch page {
        case .archived(let needed): return .archived(needed) { [self] in loaded = $0 }
        case .belowFloor(let floor):
            return .end(ServerSentEvents.error(Watch.belowFloor(floor, revision: state.lastApplied)))
        case .page(let all, let next):
            if batch?.indexes.isEmpty == true { batch = nil }
            let events: [FeedEvent] = advance(over: all, to: next)
            let byteCount: Int = events.reduce(0) { $0 + Watch.payloadBytes(of: $1.content) }
            guard byteCount <= 2 * Watch.maxBytes else {
                return .largeEvents(byteCount: byteCount) { Watch.text(of: events, batchEnd: batchEnd) }
            }
            return .events(
                Watch.text(of: events, batchEnd: batchEnd), then: position < end || batch != nil ? .more : .nothing)
        }
    }

    /// Moves the position to `next`, or only to the first batch that is to be expanded.
    /// - Returns: the events to send up to there.
    private func advance(over page: [FeedEvent], to next: EventPosition) -> [FeedEvent] {
        var events: [FeedEvent] = []
        events.reserveCapacity(page.count)
        for event in page where !Watch.isJobRecord(event.content) {
            guard case .entries(let session, var indexes) = event.content else {
                events.append(event)
                continue
            }
            if let resumed, resumed.batch == event.position, resumed.index >= indexes.lowerBound {
                guard resumed.index < indexes.upperBound - 1 else { continue }
                indexes = resumed.index + 1..<indexes.upperBound
            }
            if expands {
                batch = FeedBatch(of: session, indexes, at: event.position)
                position = event.position
                return events
            }
            events.append(FeedEvent(position: event.position, .entries(session: session, indexes)))
        }
        position = max(position, next)
        return events
    }

    private static func payloadBytes(of content: FeedEvent.Content) -> Int {
        switch content {
        case .key(_, .put(let value)): value.count
        case .entry(_, _, let entry): entry?.entry.byteCount ?? 0
        case .tags(_, let tags): tags?.reduce(0) { $0 + $1.byteCount } ?? 0
        default: 0
        }
    }

    /// - Parameter batchEnd: the index after the batch, if the events are its entries. The id of each but the last ends
    ///   in `+INDEX`.
    private static func text(of events: [FeedEvent], batchEnd: UInt64?) -> [UInt8] {
        var text: [UInt8] = []
        for event in events {
            if let batchEnd, case .entry(_, let index, _) = event.content, index + 1 < batchEnd {
                append(event, idSuffix: "+\(index)", to: &text)
            } else {
                append(event, to: &text)
            }
        }
        return text
    }

    /// True for the entries in which a reply's job notes its progress. A watcher would take them for messages.
    private static func isJobRecord(_ content: FeedEvent.Content) -> Bool {
        switch content {
        case .entry(let session, _, _), .entries(let session, _):
            return jobRecordSuffixes.contains { session.suffix($0.count).elementsEqual($0) }
        default: return false
        }
    }

    static func append(_ event: FeedEvent, idSuffix: String = "", to text: inout [UInt8]) {
        let data = [UInt8].object(reserving: 128) { json in
            write(event.content, to: &json)
            json.pair("revision", event.position.revision)
        }
        ServerSentEvents.append(name(of: event.content), id: event.position, idSuffix: idSuffix, data: data, to: &text)
    }

    private static func name(of content: FeedEvent.Content) -> String {
        switch content {
        case .key(_, .put): "put"
        case .key(_, .delete), .key(_, .expire): "delete"
        case .entry: "session_append"
        case .fork: "session_fork"
        case .entries: "session_extend"
        case .trim: "session_trim"
        case .truncation: "session_truncate"
        case .sessionUpdated: "session_update"
        case .sessionDeleted, .sessionExpired: "session_delete"
        case .tags: "heap_tags"
        case .contents(_, let size): size == nil ? "heap_delete" : "heap_write"
        }
    }

    private static func write(_ content: FeedEvent.Content, to json: inout JSONWriter) {
        switch content {
        case .key(let key, let kind):
            json.pair(key: key)
            if case .put(let value) = kind { json.pair(value: value) }
            if case .expire = kind { json.pair("expired", true) }
        case .entry(let session, let index, let entry):
            json.pair("session", utf8: session)
            guard let entry else {
                json.pair("index", index)
                return json.pair("dropped", true)
            }
            SessionFields.all.write(entry, to: &json)
        case .entries(let session, let indexes):
            json.pair("session", utf8: session)
            json.pair("first_index", indexes.lowerBound)
            json.pair("next_index", indexes.upperBound)
        case .fork(let session, let origin):
            json.pair("session", utf8: session)
            json.pair("forked_from") { $0.pairs(of: origin) }
        case .trim(let session, let first):
            json.pair("session", utf8: session)
            json.pair("first_index", first)
        case .truncation(let session, let next):
            json.pair("session", utf8: session)
            json.pair("next_index", next)
        case .sessionDeleted(let session), .sessionUpdated(let session): json.pair("session", utf8: session)
        case .sessionExpired(let session):
            json.pair("session", utf8: session)
            json.pair("expired", true)
        case .contents(let heap, let size):
            json.pair("heap", utf8: heap)
            if let size { json.pair("size", size) }
        case .tags(let heap, let tags):
            json.pair("heap", utf8: heap)
            if let tags { json.pair("tags", tags) } else { json.pair("changed_again", true) }
        }
    }

    /// The current position, so that the client can resume there. Without an id while the watch waits for a future revision.
    public func idleWord(_ state: StateMachine) -> [UInt8] {
        let revision = state.lastApplied
        return ServerSentEvents.event(
            "progress", id: position.revision <= revision ? position : nil,
            data: .object { $0.pair("revision", revision) })
    }

    public func lastWord(_ reason: EventStreamEnd) -> [UInt8] {
        switch reason {
        case .clientIsTooSlow:
            ServerSentEvents.error(
                .error("the client has not read the stream for too long; resume after the last event", code: "too_slow")
            )
        case .isForbidden:
            ServerSentEvents.error(.error("the token was revoked, or has expired", code: "unauthorized"))
        case .unavailable(let reason): ServerSentEvents.error(.error(reason, code: "unavailable"))
        case .nodeStops, .isOver, .replaced: ServerSentEvents.goodbye
        }
    }
}
