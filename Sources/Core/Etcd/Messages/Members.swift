// The services `etcdserverpb.Cluster`, `etcdserverpb.Auth` and `grpc.health.v1.Health`.

public struct EtcdMember: Message {
    public var id: UInt64 = 0
    public var name = ""
    public var peerURLs: [String] = []
    public var clientURLs: [String] = []
    public var isLearner = false

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "ID", &id)
        fields.field(2, "name", &name)
        fields.field(3, "peerURLs", &peerURLs)
        fields.field(4, "clientURLs", &clientURLs)
        fields.field(5, "isLearner", &isLearner)
    }
}

public struct MemberListRequest: Message {
    public var linearizable = false

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "linearizable", &linearizable) }
}

/// To remove or promote a member.
public struct MemberRequest: Message {
    public var id: UInt64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "ID", &id) }
}

public struct MemberListResponse: Response {
    public var header: ResponseHeader?
    public var members: [EtcdMember] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "members", &members)
    }
}

public struct AuthenticateRequest: Message {
    public var name = ""
    public var password = ""

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "name", &name)
        fields.field(2, "password", &password)
    }
}

public struct AuthenticateResponse: Response {
    public var header: ResponseHeader?
    public var token = ""

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "token", &token)
    }
}

public struct AuthStatusResponse: Response {
    public var header: ResponseHeader?
    public var enabled = false
    public var authRevision: UInt64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "enabled", &enabled)
        fields.field(3, "authRevision", &authRevision)
    }
}

public struct HealthCheckRequest: Message {
    /// Empty for the whole server.
    public var service: String = ""

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "service", &service) }
}

public struct HealthCheckResponse: Message {
    public enum Status: Int, Enumeration {
        case unknown, serving, notServing, serviceUnknown

        public static let names = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"]
    }

    public var status = Status.unknown

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "status", &status) }
}
