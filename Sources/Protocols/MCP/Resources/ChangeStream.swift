public import Raft
public import API
public import StateMachine

/// A client's notifications as a stream of server-sent events: the response to `subscriptions/listen`, or in revisions with a handshake to
/// a session's GET.
public final class ChangeStream: EventSource {
    private enum Owner {
        case request
        /// - Parameters:
        ///   - tellsPlace: true if the client accepts events with an id and no data (from revision 2025-11-25 on).
        ///   - lifetimeMilliseconds: the time after which the stream ends and the client resumes it with a new request.
        case session(MCPSessionID, tellsPlace: Bool, lifetimeMilliseconds: UInt64)
    }

    private let owner: Owner
    private var feed: ChangeFeed
    private var hasBegun = false
    /// The entry that last changed the session's subscriptions, as far as the feed has them.
    private var subscribedAt: UInt64?

    /// The stream of `subscriptions/listen`.
    public init(_ feed: ChangeFeed) {
        owner = .request
        self.feed = feed
        interest = feed.interest
    }

    /// The stream of a session.
    public init(
        of session: MCPSessionID, _ revision: ProtocolRevision, after position: EventPosition,
        lifetimeMilliseconds: UInt64
    ) {
        owner = .session(
            session, tellsPlace: revision >= .november2025, lifetimeMilliseconds: lifetimeMilliseconds)
        feed = ChangeFeed(Subscription(resourcesListChanged: true, uris: []), of: nil, after: position)
        interest = feed.interest
        interest.session = session
    }

    // MARK: EventSource

    public private(set) var interest: Interest

    public func pass(to position: EventPosition, listChange: EventPosition?) {
        feed.pass(to: position, listChange: listChange)
    }

    public func next(_ state: StateMachine, now: UInt64) -> EventStep {
        guard follow(state) else { return .end(lastWord(.isOver)) }
        guard hasBegun else {
            hasBegun = true
            return .events(firstWord(state), then: .more)
        }
        switch feed.next(state, now: now) {
        case .messages(let messages):
            let rest: EventStep.Rest = feed.isBehind(state) ? .more : feed.isHoldingBack ? .later : .nothing
            return .events(messages.isEmpty ? [] : events(messages), then: rest)
        case .missed:
            // The client of `subscriptions/listen` must subscribe again, and read the resources.
            guard case .session = owner else { return .end(lastWord(.isOver)) }
            return .events(events(feed.skip(to: state)), then: .nothing)
        }
    }

    public func idleWord(_: StateMachine) -> [UInt8] {
        guard case .session(_, tellsPlace: true, _) = owner else { return ServerSentEvents.comment }
        return ServerSentEvents.place(feed.place)
    }

    /// Tells the client when to reconnect, and ends `subscriptions/listen` with its result.
    public func lastWord(_ reason: EventStreamEnd) -> [UInt8] {
        // Otherwise two clients of one session would keep replacing each other's stream.
        if case .replaced = reason { return ServerSentEvents.retry(afterMilliseconds: 30_000) }
        return ServerSentEvents.retry(afterMilliseconds: 100) + (feed.result.map { events([$0]) } ?? [])
    }

    /// The lifetime varies by session, so that not all streams end at once.
    public func isOver(afterMilliseconds age: UInt64) -> Bool {
        guard case .session(let id, _, let lifetime) = owner else { return false }
        return age >= lifetime + id.low % (lifetime / 4 + 1)
    }

    // MARK: Parts

    /// Updates the feed to the session's current subscriptions.
    /// - Returns: false if the session has ended.
    private func follow(_ state: StateMachine) -> Bool {
        guard case .session(let id, _, _) = owner else { return true }
        guard let session = state.mcpSession(id) else { return false }
        if session.subscribedAt != subscribedAt {
            subscribedAt = session.subscribedAt
            feed.listen(to: session.subscriptions.map { String(decoding: $0, as: UTF8.self) })
            interest = feed.interest
            interest.session = id
        }
        return true
    }

    private func firstWord(_ state: StateMachine) -> [UInt8] {
        guard case .session = owner else { return events([feed.acknowledgement]) }
        // A position from another cluster, or an invented one: no change would ever follow it.
        let made = feed.place.revision > state.lastApplied ? feed.skip(to: state) : []
        return idleWord(state) + events(made)
    }

    /// Messages as events. Only the last one has an id, so that a client which lost some of them receives all again.
    private func events(_ messages: [[UInt8]]) -> [UInt8] {
        guard case .session = owner, let last = messages.last else {
            return messages.flatMap { ServerSentEvents.message($0) }
        }
        return messages.dropLast().flatMap { ServerSentEvents.message($0) }
            + ServerSentEvents.message(last, id: feed.place)
    }
}
