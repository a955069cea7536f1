// The services `v3lockpb.Lock` and `v3electionpb.Election`.

/// Also to lock, without a value, and to ask for the leader, with the name alone.
public struct CampaignRequest: Message {
    public var name: [UInt8] = []
    public var lease: Int64 = 0
    public var value: [UInt8] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "name", &name)
        fields.field(2, "lease", &lease)
        fields.field(3, "value", &value)
    }
}

public struct LockResponse: Response {
    public var header: ResponseHeader?
    public var key: [UInt8] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "key", &key)
    }
}

public struct UnlockRequest: Message {
    public var key: [UInt8] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "key", &key) }
}

public struct LeaderKey: Message {
    public var name: [UInt8] = []
    public var key: [UInt8] = []
    public var rev: Int64 = 0
    public var lease: Int64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "name", &name)
        fields.field(2, "key", &key)
        fields.field(3, "rev", &rev)
        fields.field(4, "lease", &lease)
    }
}

public struct CampaignResponse: Response {
    public var header: ResponseHeader?
    public var leader: LeaderKey?

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "leader", &leader)
    }
}

/// Also to resign, without a value.
public struct ProclaimRequest: Message {
    public var leader: LeaderKey?
    public var value: [UInt8] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "leader", &leader)
        fields.field(2, "value", &value)
    }
}

public struct LeaderResponse: Response {
    public var header: ResponseHeader?
    public var kv: KeyValue?

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "kv", &kv)
    }
}
