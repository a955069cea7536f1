/// A request of etcd's API in the log: its own message, in protobuf.
public enum EtcdCommand: Message {
    /// Starts etcd's revision counter, as every other command does too. Encoded as no bytes.
    case beginCounting
    case operation(RequestOp)
    case compaction(CompactionRequest)
    /// With the id and the TTL that are in force.
    case grant(LeaseGrantRequest)
    case revoke(LeaseRequest)
    case alarm(AlarmRequest)

    public init() { self = .beginCounting }

    public var operation: RequestOp? { if case .operation(let request) = self { request } else { nil } }
    private var compaction: CompactionRequest? { if case .compaction(let request) = self { request } else { nil } }
    private var grant: LeaseGrantRequest? { if case .grant(let request) = self { request } else { nil } }
    private var revoke: LeaseRequest? { if case .revoke(let request) = self { request } else { nil } }
    private var alarm: AlarmRequest? { if case .alarm(let request) = self { request } else { nil } }

    /// Of several alternatives, which no release writes, the one with the lowest number counts.
    public mutating func visit(_ fields: inout some FieldVisitor) {
        if let request = fields.alternative(1, "operation", operation) { return self = .operation(request) }
        if let request = fields.alternative(2, "compaction", compaction) { return self = .compaction(request) }
        if let request = fields.alternative(3, "grant", grant) { return self = .grant(request) }
        if let request = fields.alternative(4, "revoke", revoke) { return self = .revoke(request) }
        if let request = fields.alternative(5, "alarm", alarm) { self = .alarm(request) }
    }

    public var byteCount: Int { operation?.byteCount ?? 16 }

    public var mayGrowState: Bool {
        switch self {
        case .operation(let operation): operation.contains { $0.put != nil }
        case .grant: true
        case .beginCounting, .compaction, .revoke, .alarm: false
        }
    }
}

/// The outcome of an ``EtcdCommand``, or the answer to a read.
public struct EtcdResult: Message {
    /// That of the store afterwards.
    public var revision: Int64 = 0
    /// If there is one, nothing was changed.
    public var error: EtcdError?
    public var response: ResponseOp?
    /// Those that were raised or disarmed.
    public var alarms: [AlarmMember] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "revision", &revision)
        fields.field(2, "error", &error)
        fields.field(3, "response", &response)
        fields.field(4, "alarms", &alarms)
    }

    /// The bytes that it counts for without keys and values.
    public static var overhead: Int { 256 }

    /// About the bytes that it takes in memory.
    public var byteCount: Int { Self.overhead + (response?.byteCount ?? 0) }
}

extension ResponseOp {
    public var byteCount: Int {
        switch self {
        case .txn(let txn): txn.responses.reduce(0) { $0 + 256 + $1.byteCount }
        case .put(let put): put.prevKV?.byteCount ?? 0
        case .range(let range): range.kvs.reduce(0) { $0 + $1.byteCount }
        case .deleteRange(let delete): delete.prevKVs.reduce(0) { $0 + $1.byteCount }
        case .empty: 0
        }
    }
}

extension KeyValue {
    /// About the bytes that it takes in a message.
    public var byteCount: Int { 40 + key.count + value.count }
}
