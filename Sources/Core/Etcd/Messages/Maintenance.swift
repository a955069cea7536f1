// The service `etcdserverpb.Maintenance`.

public struct StatusResponse: Response {
    public var header: ResponseHeader?
    public var version = ""
    public var dbSize: Int64 = 0
    public var leader: UInt64 = 0
    public var raftIndex: UInt64 = 0
    public var raftTerm: UInt64 = 0
    public var raftAppliedIndex: UInt64 = 0
    public var errors: [String] = []
    public var dbSizeInUse: Int64 = 0
    public var isLearner = false

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "version", &version)
        fields.field(3, "dbSize", &dbSize)
        fields.field(4, "leader", &leader)
        fields.field(5, "raftIndex", &raftIndex)
        fields.field(6, "raftTerm", &raftTerm)
        fields.field(7, "raftAppliedIndex", &raftAppliedIndex)
        fields.field(8, "errors", &errors)
        fields.field(9, "dbSizeInUse", &dbSizeInUse)
        fields.field(10, "isLearner", &isLearner)
    }
}

public struct AlarmMember: Message {
    public enum Kind: Int, Enumeration {
        case none, noSpace, corrupt

        public static let names = ["NONE", "NOSPACE", "CORRUPT"]
    }

    public var memberID: UInt64 = 0
    public var alarm = Kind.none

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "memberID", &memberID)
        fields.field(2, "alarm", &alarm)
    }
}

public struct AlarmRequest: Message {
    public enum Action: Int, Enumeration {
        case get, activate, deactivate

        public static let names = ["GET", "ACTIVATE", "DEACTIVATE"]
    }

    public var action = Action.get
    public var memberID: UInt64 = 0
    public var alarm = AlarmMember.Kind.none

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "action", &action)
        fields.field(2, "memberID", &memberID)
        fields.field(3, "alarm", &alarm)
    }
}

public struct AlarmResponse: Response {
    public var header: ResponseHeader?
    public var alarms: [AlarmMember] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "alarms", &alarms)
    }
}

public struct HashKVRequest: Message {
    public var revision: Int64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "revision", &revision) }
}

/// Only that of `HashKV` has the last field.
public struct HashResponse: Response {
    public var header: ResponseHeader?
    public var hash: UInt32 = 0
    public var compactRevision: Int64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "hash", &hash)
        fields.field(3, "compact_revision", &compactRevision)
    }
}

/// The last blob is the SHA-256 of all before.
public struct SnapshotResponse: Response {
    public var header: ResponseHeader?
    public var remainingBytes: UInt64 = 0
    public var blob: [UInt8] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "remaining_bytes", &remainingBytes)
        fields.field(3, "blob", &blob)
    }
}

public struct MoveLeaderRequest: Message {
    public var targetID: UInt64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "targetID", &targetID) }
}
