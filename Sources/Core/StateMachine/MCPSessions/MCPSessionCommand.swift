import Bytes

/// A change of MCP sessions.
public enum MCPSessionCommand: Sendable, Equatable {
    /// The most sessions that one ``touch(_:)`` names.
    public static let maximumTouched = 4096

    /// Opens a session for a client's `initialize`.
    /// - Parameters:
    ///   - revision: of the protocol, 1 to 32 bytes.
    ///   - sessionLog: of calls that name none, a ``Name``.
    case open(MCPSessionID, revision: [UInt8], sessionLog: [UInt8])
    /// Ends a session for its client.
    case close(MCPSessionID)
    /// Records that these sessions are in use. Unknown ones are ignored.
    case touch([MCPSessionID])
    /// - Parameter uri: 1 to 4096 bytes.
    case subscribe(MCPSessionID, uri: [UInt8])
    case unsubscribe(MCPSessionID, uri: [UInt8])

    /// The longest URI, in bytes.
    public static let maximumURICount = 4096

    /// The approximate size in memory, in bytes.
    public var byteCount: Int {
        switch self {
        case .open(_, let revision, let sessionLog): 32 + revision.count + sessionLog.count
        case .close: 32
        case .touch(let ids): 16 + 16 * ids.count
        case .subscribe(_, let uri), .unsubscribe(_, let uri): 32 + uri.count
        }
    }
}

/// The outcome of a change of MCP sessions.
public enum MCPSessionOutcome: UInt8, Sendable, Equatable {
    case done = 1
    /// Nothing changed: there is no such session, or no more.
    case unknown
    /// Nothing changed: there are too many sessions that are in use, or the session has too many subscriptions.
    case full
}

// The bytes of a change of MCP sessions. A length and a count is a varint.
//
//     kind         u8   1: open, 2: close, 3: touch, 4: subscribe, 5: unsubscribe
//     open         id 2 × u64, revision (length, 1 to 32 bytes), session log (length, name)
//     close        id
//     touch        n, n × id
//     subscribe, unsubscribe   id, uri (length, 1 to 4096 bytes)
//
// Its outcome is one byte: 1: done, 2: unknown, 3: full.
extension MCPSessionCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .open(let id, let revision, let sessionLog): writer.append(kind: 1, id, revision, sessionLog)
        case .close(let id): writer.append(kind: 2, id)
        case .touch(let ids): writer.append(kind: 3, Counted(ids))
        case .subscribe(let id, let uri): writer.append(kind: 4, id, uri)
        case .unsubscribe(let id, let uri): writer.append(kind: 5, id, uri)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1:
            let id = try reader.readRandomID()
            self = .open(id, revision: try reader.readProtocolRevision(), sessionLog: try reader.readName())
        case 2: self = .close(try reader.readRandomID())
        case 3:
            let count = try reader.readCount(minimumSize: 16)
            guard count <= MCPSessionCommand.maximumTouched else {
                throw .malformed("\(count) sessions are touched at once")
            }
            var ids: [MCPSessionID] = []
            for _ in 0..<count { ids.append(try reader.readRandomID()) }
            self = .touch(ids)
        case 4: self = .subscribe(try reader.readRandomID(), uri: try reader.readURI())
        case 5: self = .unsubscribe(try reader.readRandomID(), uri: try reader.readURI())
        default: throw .unknown("the change \(kind) of MCP sessions is unknown")
        }
    }
}

extension MCPSessionOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.append(rawValue) }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let number = try reader.readUInt8()
        guard let outcome = MCPSessionOutcome(rawValue: number) else {
            throw .malformed("the outcome \(number) of a change of MCP sessions is unknown")
        }
        self = outcome
    }
}

extension ByteReader {
    /// Reads the revision of the protocol behind its length.
    mutating func readProtocolRevision() throws(Failure) -> [UInt8] {
        let revision = try readLengthPrefixedBytes(maxCount: MCPSession.maximumRevisionCount)
        guard !revision.isEmpty else { throw .malformed("the revision of an MCP session is empty") }
        return revision
    }

    /// Reads a URI behind its length.
    mutating func readURI() throws(Failure) -> [UInt8] {
        let uri = try readLengthPrefixedBytes(maxCount: MCPSessionCommand.maximumURICount)
        guard !uri.isEmpty else { throw .malformed("a URI is empty") }
        return uri
    }
}
