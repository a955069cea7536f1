// The service `etcdserverpb.Lease`. Times are in seconds.

/// With the id 0 the server chooses one.
public struct LeaseGrantRequest: Message {
    public var ttl: Int64 = 0
    public var id: Int64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "TTL", &ttl)
        fields.field(2, "ID", &id)
    }
}

/// To revoke a lease, keep it alive, or ask for its time; also an item of a list.
public struct LeaseRequest: Message {
    public var id: Int64 = 0
    public var keys = false

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "ID", &id)
        fields.field(2, "keys", &keys)
    }
}

/// To a grant or a keep-alive, which have the first three fields, and to the question for the time.
public struct LeaseResponse: Response {
    public var header: ResponseHeader?
    public var id: Int64 = 0
    public var ttl: Int64 = 0
    public var grantedTTL: Int64 = 0
    public var keys: [[UInt8]] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "ID", &id)
        fields.field(3, "TTL", &ttl)
        fields.field(4, "grantedTTL", &grantedTTL)
        fields.field(5, "keys", &keys)
    }
}

public struct LeaseLeasesResponse: Response {
    public var header: ResponseHeader?
    public var leases: [LeaseRequest] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "leases", &leases)
    }
}
