public import API

/// The circumstances of a request.
public struct RequestContext: Sendable {
    public let revision: ProtocolRevision
    /// The session log of tool calls that name none.
    public let sessionLog: [UInt8]?
    /// The approximate size limit of a page's content.
    public let pageBytes: Int
    /// The sender.
    public let caller: Caller

    public init(revision: ProtocolRevision, sessionLog: [UInt8]?, pageBytes: Int? = nil, caller: Caller) {
        self.revision = revision
        self.sessionLog = sessionLog
        self.pageBytes = pageBytes ?? PageLimit.maxBytes
        self.caller = caller
    }
}
