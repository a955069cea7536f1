// The service `etcdserverpb.KV`.

public struct KeyValue: Message {
    public var key: [UInt8] = []
    public var createRevision: Int64 = 0
    public var modRevision: Int64 = 0
    public var version: Int64 = 0
    public var value: [UInt8] = []
    public var lease: Int64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "key", &key)
        fields.field(2, "create_revision", &createRevision)
        fields.field(3, "mod_revision", &modRevision)
        fields.field(4, "version", &version)
        fields.field(5, "value", &value)
        fields.field(6, "lease", &lease)
    }
}

public struct RangeRequest: RangedMessage {
    public enum SortOrder: Int, Enumeration {
        case none, ascend, descend

        public static let names = ["NONE", "ASCEND", "DESCEND"]
    }

    public enum SortTarget: Int, Enumeration {
        case key, version, create, mod, value

        public static let names = ["KEY", "VERSION", "CREATE", "MOD", "VALUE"]
    }

    public var key: [UInt8] = []
    public var rangeEnd: [UInt8] = []
    public var limit: Int64 = 0
    public var revision: Int64 = 0
    public var sortOrder = SortOrder.none
    public var sortTarget = SortTarget.key
    public var serializable = false
    public var keysOnly = false
    public var countOnly = false
    public var minModRevision: Int64 = 0
    public var maxModRevision: Int64 = 0
    public var minCreateRevision: Int64 = 0
    public var maxCreateRevision: Int64 = 0

    public init() {}

    public var isFiltered: Bool { minModRevision | maxModRevision | minCreateRevision | maxCreateRevision != 0 }

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "key", &key)
        fields.field(2, "range_end", &rangeEnd)
        fields.field(3, "limit", &limit)
        fields.field(4, "revision", &revision)
        fields.field(5, "sort_order", &sortOrder)
        fields.field(6, "sort_target", &sortTarget)
        fields.field(7, "serializable", &serializable)
        fields.field(8, "keys_only", &keysOnly)
        fields.field(9, "count_only", &countOnly)
        fields.field(10, "min_mod_revision", &minModRevision)
        fields.field(11, "max_mod_revision", &maxModRevision)
        fields.field(12, "min_create_revision", &minCreateRevision)
        fields.field(13, "max_create_revision", &maxCreateRevision)
    }
}

/// `count` is that of the whole range, whatever limit and filters say.
public struct RangeResponse: Response {
    public var header: ResponseHeader?
    public var kvs: [KeyValue] = []
    public var more = false
    public var count: Int64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "kvs", &kvs)
        fields.field(3, "more", &more)
        fields.field(4, "count", &count)
    }
}

/// A ``RangeResponse`` for one key that needs no array. It is the same in protobuf, but not in JSON.
public struct KeyResponse: Response {
    public var header: ResponseHeader?
    private var kv: KeyValue?

    public init() {}
    public init(_ kv: KeyValue?) { self.kv = kv }

    public mutating func visit(_ fields: inout some FieldVisitor) {
        var count: Int64 = if case .some = kv { 1 } else { 0 }
        fields.field(1, "header", &header)
        fields.field(2, "kvs", &kv)
        fields.field(4, "count", &count)
    }
}

public struct PutRequest: Message {
    public var key: [UInt8] = []
    public var value: [UInt8] = []
    public var lease: Int64 = 0
    public var prevKV = false
    public var ignoreValue = false
    public var ignoreLease = false

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "key", &key)
        fields.field(2, "value", &value)
        fields.field(3, "lease", &lease)
        fields.field(4, "prev_kv", &prevKV)
        fields.field(5, "ignore_value", &ignoreValue)
        fields.field(6, "ignore_lease", &ignoreLease)
    }
}

public struct PutResponse: Response {
    public var header: ResponseHeader?
    public var prevKV: KeyValue?

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "prev_kv", &prevKV)
    }
}

public struct DeleteRangeRequest: RangedMessage {
    public var key: [UInt8] = []
    public var rangeEnd: [UInt8] = []
    public var prevKV = false

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "key", &key)
        fields.field(2, "range_end", &rangeEnd)
        fields.field(3, "prev_kv", &prevKV)
    }
}

public struct DeleteRangeResponse: Response {
    public var header: ResponseHeader?
    public var deleted: Int64 = 0
    public var prevKVs: [KeyValue] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "deleted", &deleted)
        fields.field(3, "prev_kvs", &prevKVs)
    }
}

public struct CompactionRequest: Message {
    public var revision: Int64 = 0
    public var physical = false

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "revision", &revision)
        fields.field(2, "physical", &physical)
    }
}
