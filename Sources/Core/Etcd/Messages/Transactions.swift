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

/// One operation of a transaction.
public enum RequestOp: Message {
    /// Indirect, since it is three times as large as the others, and operations are moved a lot.
    indirect case range(RangeRequest)
    case put(PutRequest)
    case deleteRange(DeleteRangeRequest)
    case txn(TxnRequest)
    /// The client has set no alternative, or several. ``validate(_:)`` rejects both.
    case empty, ambiguous

    public init() { self = .empty }

    public var range: RangeRequest? { if case .range(let request) = self { request } else { nil } }
    public var put: PutRequest? { if case .put(let request) = self { request } else { nil } }
    public var deleteRange: DeleteRangeRequest? { if case .deleteRange(let request) = self { request } else { nil } }
    public var txn: TxnRequest? { if case .txn(let request) = self { request } else { nil } }

    public mutating func visit(_ fields: inout some FieldVisitor) {
        // An ambiguous operation is encoded as two alternatives, so that it decodes to itself.
        let isAmbiguous = if case .ambiguous = self { true } else { false }
        let range = fields.alternative(1, "request_range", isAmbiguous ? RangeRequest() : range)
        let put = fields.alternative(2, "request_put", isAmbiguous ? PutRequest() : put)
        let deleteRange = fields.alternative(3, "request_delete_range", deleteRange)
        let txn = fields.alternative(4, "request_txn", txn)
        self = .empty
        if let range { add(.range(range)) }
        if let put { add(.put(put)) }
        if let deleteRange { add(.deleteRange(deleteRange)) }
        if let txn { add(.txn(txn)) }
    }

    private mutating func add(_ alternative: RequestOp) {
        if case .empty = self { self = alternative } else { self = .ambiguous }
    }
}

/// The response to a ``RequestOp``.
public enum ResponseOp: Message {
    case range(RangeResponse)
    case put(PutResponse)
    case deleteRange(DeleteRangeResponse)
    case txn(TxnResponse)
    case empty

    public init() { self = .empty }

    public var range: RangeResponse? { if case .range(let response) = self { response } else { nil } }
    public var put: PutResponse? { if case .put(let response) = self { response } else { nil } }
    public var deleteRange: DeleteRangeResponse? { if case .deleteRange(let response) = self { response } else { nil } }
    public var txn: TxnResponse? { if case .txn(let response) = self { response } else { nil } }

    public mutating func visit(_ fields: inout some FieldVisitor) {
        if let response = fields.alternative(1, "response_range", range) { self = .range(response) }
        if let response = fields.alternative(2, "response_put", put) { self = .put(response) }
        if let response = fields.alternative(3, "response_delete_range", deleteRange) { self = .deleteRange(response) }
        if let response = fields.alternative(4, "response_txn", txn) { self = .txn(response) }
    }
}

public struct TxnRequest: Message {
    public var compare: [Compare] = []
    public var success: [RequestOp] = []
    public var failure: [RequestOp] = []

    public init() {}

    public init(if compare: [Compare], then success: [RequestOp], else failure: [RequestOp] = []) {
        self.compare = compare
        self.success = success
        self.failure = failure
    }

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
