/// A message that begins with the state of the member that sends it.
public protocol Response: Message {
    var header: ResponseHeader? { get set }
}

public struct ResponseHeader: Message {
    public var clusterID: UInt64 = 0
    public var memberID: UInt64 = 0
    public var revision: Int64 = 0
    public var raftTerm: UInt64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "cluster_id", &clusterID)
        fields.field(2, "member_id", &memberID)
        fields.field(3, "revision", &revision)
        fields.field(4, "raft_term", &raftTerm)
    }
}

extension ResponseHeader {
    /// That of a response within a transaction, or of one to which the member is still to be added.
    public static func at(_ revision: Int64) -> ResponseHeader { .with { $0.revision = revision } }
}

/// Any request without a field that matters.
public struct EmptyRequest: Message {
    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {}
}

/// Any response that has nothing but its header.
public struct HeaderResponse: Response {
    public var header: ResponseHeader?

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "header", &header) }
}
