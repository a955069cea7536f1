import Bytes
public import Raft

/// The secret id of an MCP session: 128 random bits, made by the node where a client began it.
public typealias MCPSessionID = RandomID

/// The state of one client of the Model Context Protocol, begun by its `initialize`: the same on every node, so that any node can go on for
/// any other.
public struct MCPSession: Sendable, Equatable {
    /// The longest revision of the protocol, in bytes.
    public static let maximumRevisionCount = 32
    /// The most resources that a session may be subscribed to, and the most bytes of their URIs together.
    public static let maximumSubscriptions = 1000
    public static let maximumSubscriptionBytes = 64 << 10

    /// The bytes that a session takes beside its texts, and each subscription beside its URI.
    private static let overhead = 320
    static let subscriptionOverhead = 48

    /// The revision of the protocol.
    public let revision: [UInt8]
    /// The session log for calls that name none.
    public let sessionLog: [UInt8]
    /// The time of the last recorded use (``LogClock``).
    public internal(set) var lastUsed: UInt64
    /// The URIs that it is subscribed to, ascending, as the client spells them.
    public private(set) var subscriptions: [[UInt8]] = []
    /// The index of the entry that last changed the subscriptions; 0 before the first.
    public internal(set) var subscribedAt: LogIndex = 0

    private(set) var subscriptionBytes = 0

    init(revision: [UInt8], sessionLog: [UInt8], lastUsed: UInt64) {
        self.revision = revision
        self.sessionLog = sessionLog
        self.lastUsed = lastUsed
    }

    /// About how many bytes it takes.
    var byteCount: Int {
        MCPSession.overhead + revision.count + sessionLog.count + subscriptionBytes
            + subscriptions.count * MCPSession.subscriptionOverhead
    }

    /// Adds a URI unless it is there.
    /// - Returns: whether there was room for it.
    mutating func subscribe(_ uri: [UInt8], at index: LogIndex) -> Bool {
        let place = lowerBound(of: uri)
        if place < subscriptions.count, subscriptions[place] == uri { return true }
        guard subscriptions.count < MCPSession.maximumSubscriptions,
            subscriptionBytes + uri.count <= MCPSession.maximumSubscriptionBytes
        else { return false }
        subscriptions.insert(uri, at: place)
        subscriptionBytes += uri.count
        subscribedAt = index
        return true
    }

    mutating func unsubscribe(_ uri: [UInt8], at index: LogIndex) {
        let place = lowerBound(of: uri)
        guard place < subscriptions.count, subscriptions[place] == uri else { return }
        subscriptions.remove(at: place)
        subscriptionBytes -= uri.count
        subscribedAt = index
    }

    private func lowerBound(of uri: [UInt8]) -> Int {
        subscriptions.partitionPoint { !KeyOrder.precedes($0, uri) }
    }
}

// The bytes of a session: revision (length, bytes), session log (length, bytes), last used 8, subscribed at 8, URIs (count, then each:
// length, bytes; ascending).
extension MCPSession {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(revision)
        writer.appendLengthPrefixed(sessionLog)
        writer.append(lastUsed)
        writer.append(subscribedAt)
        writer.appendVarint(UInt64(subscriptions.count))
        for uri in subscriptions { writer.appendLengthPrefixed(uri) }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let revision = try reader.readProtocolRevision()
        let sessionLog = try reader.readName()
        self.init(revision: revision, sessionLog: sessionLog, lastUsed: try reader.readUInt64())
        let subscribedAt = try reader.readUInt64()
        let count = try reader.readCount(minimumSize: 2)
        guard count <= MCPSession.maximumSubscriptions else { throw .malformed("a session has \(count) subscriptions") }
        for _ in 0..<count {
            let uri = try reader.readURI()
            guard subscriptions.last.map({ KeyOrder.precedes($0, uri) }) ?? true, subscribe(uri, at: subscribedAt)
            else {
                throw .malformed("the subscriptions of a session do not ascend, or are too many")
            }
        }
        self.subscribedAt = subscribedAt
    }
}

extension StateHash {
    /// The hash of an MCP session and what it is subscribed to.
    static func mcpSession(_ id: MCPSessionID, _ session: MCPSession) -> StateHash {
        var hasher = ElementHasher(.mcpSession)
        hasher.add(id.high, id.low)
        hasher.add(session.revision)
        hasher.add(session.sessionLog)
        hasher.add(session.lastUsed, session.subscribedAt)
        for uri in session.subscriptions { hasher.add(uri) }
        return hasher.finish()
    }
}
