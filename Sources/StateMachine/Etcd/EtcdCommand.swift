import Bytes
public import Etcd

/// A request of etcd's API in the log: its own message, in protobuf. One without any only begins the count of revisions.
public struct EtcdCommand: Message {
    public var operation: RequestOp?
    public var compaction: CompactionRequest?
    /// With the id and the time that are in force.
    public var grant: LeaseGrantRequest?
    public var revoke: LeaseRequest?
    public var alarm: AlarmRequest?

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "operation", &operation)
        fields.field(2, "compaction", &compaction)
        fields.field(3, "grant", &grant)
        fields.field(4, "revoke", &revoke)
        fields.field(5, "alarm", &alarm)
    }

    var byteCount: Int { operation?.byteCount ?? 16 }
    var mayGrowState: Bool { grant != nil || operation?.contains { $0.put != nil } == true }
}

/// The outcome of an ``EtcdCommand``, or the answer to a read.
public struct EtcdResult: Message {
    /// That of the store afterwards.
    public internal(set) var revision: Int64 = 0
    /// If there is one, nothing was changed.
    public internal(set) var error: EtcdError?
    public internal(set) var response: ResponseOp?
    /// Those that were raised or disarmed.
    public internal(set) var alarms: [AlarmMember] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "revision", &revision)
        fields.field(2, "error", &error)
        fields.field(3, "response", &response)
        fields.field(4, "alarms", &alarms)
    }

    /// About the bytes that it takes in memory.
    public var byteCount: Int { 256 + (response?.byteCount ?? 0) }
}

extension ResponseOp {
    var byteCount: Int {
        if let txn { return txn.responses.reduce(0) { $0 + 256 + $1.byteCount } }
        return put?.prevKV?.byteCount ?? (range?.kvs ?? deleteRange?.prevKVs ?? []).reduce(0) { $0 + $1.byteCount }
    }
}

extension KeyValue {
    /// About the bytes that it takes in a message.
    public var byteCount: Int { 40 + key.count + value.count }
}

extension ByteReader {
    /// Reads a message in protobuf behind its length.
    mutating func readMessage<Decoded: Message>() throws(Failure) -> Decoded {
        let bytes = try readLengthPrefixedSlice(maxCount: remaining)
        do {
            return try Encoding.protobuf.decode(bytes)
        } catch {
            throw .malformed("a message of etcd's API cannot be read: \(error.description.suffix(200))")
        }
    }
}
