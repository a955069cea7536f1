import Bytes
public import API
public import StateMachine

/// Makes one client's notifications from the replicated history of changes. It stores a position, no changes.
public struct ChangeFeed: Sendable {
    public enum Step: Sendable {
        /// Messages to send; may be empty.
        case messages([[UInt8]])
        /// The next changes are no longer stored; the client must read everything again.
        case missed
    }

    /// The number of changes read at once.
    private static let maximumChanges = 256
    /// The least time between two notifications that resources came or went, in milliseconds.
    private static let listPause: UInt64 = 1_000

    private var subscription: Subscription
    /// The URIs as the client spells them. No message is made by iterating over them, since the order is random.
    private var uris: [Resource: [String]] = [:]
    /// The `subscriptions/listen` request, whose id is in all messages; `nil` for a session.
    private let request: RPCID?
    /// All changes up to here were handled.
    private var position: EventPosition
    /// A position before the first change of the lists that was not told yet; `nil` if all were.
    private var untoldListChange: EventPosition?
    /// The time from which the next one may be told.
    private var nextListTime: UInt64 = 0

    /// - Parameter position: the position after which changes are reported.
    public init(_ subscription: Subscription, of request: RPCID?, after position: EventPosition) {
        self.subscription = subscription
        self.request = request
        self.position = position
        listen(to: subscription.uris)
    }

    /// Replaces the subscribed resources.
    public mutating func listen(to uris: [String]) {
        subscription.uris = uris
        self.uris = [:]
        for uri in uris {
            // Other URIs never change.
            if let resource = ResourceURI.resource(uri) { self.uris[resource, default: []].append(uri) }
        }
    }

    /// The changes that it must see.
    public var interest: Interest {
        Interest(
            uris.keys.map {
                AccessRules.Scope(resource: $0.kind == .session ? .sessions : .heaps, name: $0.name, isPrefix: false)
            }, lists: subscription.resourcesListChanged)
    }

    /// The position after which a client goes on that has all messages.
    public var place: EventPosition { untoldListChange ?? position }

    /// True if the change of a list is held back until some time has passed since the one before.
    public var isHoldingBack: Bool { untoldListChange != nil }

    /// Skips changes; see ``EventSource/pass(to:listChange:)``.
    public mutating func pass(to position: EventPosition, listChange: EventPosition?) {
        if let listChange, self.position < position { note(listChange: max(listChange, self.position)) }
        self.position = max(self.position, position)
    }

    private mutating func note(listChange: EventPosition) {
        guard subscription.resourcesListChanged else { return }
        untoldListChange = min(untoldListChange ?? listChange, listChange)
    }

    /// The first message of `subscriptions/listen`, which repeats what was subscribed to.
    public var acknowledgement: [UInt8] {
        RPCText.notification(
            "notifications/subscriptions/acknowledged",
            params: params { json in
                json.pair("notifications") { json in
                    if subscription.resourcesListChanged { json.pair("resourcesListChanged", true) }
                    if !subscription.uris.isEmpty { json.list("resourceSubscriptions", subscription.uris) }
                }
            })
    }

    /// The last message of `subscriptions/listen`, its result; `nil` for a session.
    public var result: [UInt8]? {
        guard let request else { return nil }
        return RPCText.response(request, result: params { $0.pair("resultType", "complete") })
    }

    /// The next notifications; several changes of a resource in one step make one.
    /// - Parameter now: a monotonic time in milliseconds.
    /// - Complexity: O(1) for each change, of which a step has a bounded number.
    public mutating func next(_ state: StateMachine, now: UInt64) -> Step {
        var changes: [ResourceChange] = []
        if isBehind(state) {
            switch state.resourceChanges(after: position, limit: ChangeFeed.maximumChanges) {
            case .belowFloor: return .missed
            case .page(let found, let next):
                if found.contains(where: { $0.kind != .updated }) { note(listChange: position) }
                changes = found
                position = max(position, next)
            }
        }
        var messages = listMessage(now: now)
        var told: Set<Resource> = []
        for change in changes {
            guard let uris = uris[change.resource], told.insert(change.resource).inserted else { continue }
            messages += uris.map(updated)
        }
        return .messages(messages)
    }

    private mutating func listMessage(now: UInt64) -> [[UInt8]] {
        guard untoldListChange != nil, now >= nextListTime else { return [] }
        untoldListChange = nil
        nextListTime = now + ChangeFeed.listPause
        return [listChanged]
    }

    /// Moves to the end of `state` and reports all resources as changed, for sessions that have missed changes.
    public mutating func skip(to state: StateMachine) -> [[UInt8]] {
        position = .endOf(revision: state.lastApplied)
        untoldListChange = nil
        return (subscription.resourcesListChanged ? [listChanged] : []) + subscription.uris.map(updated)
    }

    /// True if there may be more changes.
    public func isBehind(_ state: StateMachine) -> Bool { position < .endOf(revision: state.lastApplied) }

    /// True if ``next(_:now:)`` may have something to tell.
    public func needsStep(_ state: StateMachine, now: UInt64) -> Bool {
        isBehind(state) || untoldListChange != nil && now >= nextListTime
    }

    private var listChanged: [UInt8] {
        RPCText.notification("notifications/resources/list_changed", params: params { _ in })
    }

    private func updated(_ uri: String) -> [UInt8] {
        RPCText.notification("notifications/resources/updated", params: params { $0.pair("uri", uri) })
    }

    private func params(_ write: (inout JSONWriter) -> Void) -> [UInt8] {
        .object(reserving: 128) { json in
            write(&json)
            guard let request else { return }
            json.pair("_meta") { json in
                json.key(RequestMetadata.subscriptionIDKey)
                request.value.write(to: &json)
            }
        }
    }
}
