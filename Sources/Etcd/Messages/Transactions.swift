// The call `Txn` of the service `etcdserverpb.KV`.

/// `target` says which of the fields behind `key` counts.
public struct Compare: RangedMessage {
    public enum Result: Int, Enumeration {
        case equal, greater, less, notEqual

        public static let names = ["EQUAL", "GREATER", "LESS", "NOT_EQUAL"]
    }

    public enum Target: Int, Enumeration {
        case version, create, mod, value, lease

        public static let names = ["VERSION", "CREATE", "MOD", "VALUE", "LEASE"]
    }

    public var result = Result.equal
    public var target = Target.version
    public var key: [UInt8] = []
    public var version: Int64 = 0
    public var createRevision: Int64 = 0
    public var modRevision: Int64 = 0
    public var value: [UInt8] = []
    public var lease: Int64 = 0
    public var rangeEnd: [UInt8] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "result", &result)
        fields.field(2, "target", &target)
        fields.field(3, "key", &key)
        fields.field(4, "version", &version)
        fields.field(5, "create_revision", &createRevision)
        fields.field(6, "mod_revision", &modRevision)
        fields.field(7, "value", &value)
        fields.field(8, "lease", &lease)
        fields.field(64, "range_end", &rangeEnd)
    }
}

/// One of its fields.
public struct RequestOp: Message {
    public var range: RangeRequest?
    public var put: PutRequest?
    public var deleteRange: DeleteRangeRequest?
    public var txn: TxnRequest?

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "request_range", &range)
        fields.field(2, "request_put", &put)
        fields.field(3, "request_delete_range", &deleteRange)
        fields.field(4, "request_txn", &txn)
    }
}

/// One of its fields.
public struct ResponseOp: Message {
    public var range: RangeResponse?
    public var put: PutResponse?
    public var deleteRange: DeleteRangeResponse?
    public var txn: TxnResponse?

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "response_range", &range)
        fields.field(2, "response_put", &put)
        fields.field(3, "response_delete_range", &deleteRange)
        fields.field(4, "response_txn", &txn)
    }
}

public struct TxnRequest: Message {
    public var compare: [Compare] = []
    public var success: [RequestOp] = []
    public var failure: [RequestOp] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "compare", &compare)
        fields.field(2, "success", &success)
        fields.field(3, "failure", &failure)
    }
}

public struct TxnResponse: Response {
    public var header: ResponseHeader?
    public var succeeded = false
    public var responses: [ResponseOp] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "succeeded", &succeeded)
        fields.field(3, "responses", &responses)
    }
}
