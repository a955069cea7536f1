// The service `etcdserverpb.Watch`: one stream, many watches.

/// One request on a stream of watches. Of several alternatives the last counts, as protobuf specifies.
public enum WatchRequest: Message {
    case create(WatchCreateRequest)
    case cancel(WatchCancelRequest)
    case progress
    case empty

    public init() { self = .empty }

    private var creation: WatchCreateRequest? { if case .create(let request) = self { request } else { nil } }
    private var cancellation: WatchCancelRequest? { if case .cancel(let request) = self { request } else { nil } }
    private var progressRequest: EmptyRequest? { if case .progress = self { EmptyRequest() } else { nil } }

    public mutating func visit(_ fields: inout some FieldVisitor) {
        if let request = fields.alternative(1, "create_request", creation) { self = .create(request) }
        if let request = fields.alternative(2, "cancel_request", cancellation) { self = .cancel(request) }
        if fields.alternative(3, "progress_request", progressRequest) != nil { self = .progress }
    }
}

public struct WatchCreateRequest: RangedMessage {
    public enum Filter: Int, Enumeration {
        /// An unknown filter has no effect, as in etcd.
        case noPut, noDelete, unknown

        public static let names = ["NOPUT", "NODELETE", "UNKNOWN"]
        public static let other: Filter? = .unknown
    }

    public var key: [UInt8] = []
    public var rangeEnd: [UInt8] = []
    public var startRevision: Int64 = 0
    public var progressNotify = false
    public var filters: [Filter] = []
    public var prevKV = false
    public var watchID: Int64 = 0
    public var fragment = false

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "key", &key)
        fields.field(2, "range_end", &rangeEnd)
        fields.field(3, "start_revision", &startRevision)
        fields.field(4, "progress_notify", &progressNotify)
        fields.field(5, "filters", &filters)
        fields.field(6, "prev_kv", &prevKV)
        fields.field(7, "watch_id", &watchID)
        fields.field(8, "fragment", &fragment)
    }
}

public struct WatchCancelRequest: Message {
    public var watchID: Int64 = 0

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) { fields.field(1, "watch_id", &watchID) }
}

/// One with nothing but a header and an id tells progress: all events up to its revision were sent.
public struct WatchResponse: Response {
    public var header: ResponseHeader?
    public var watchID: Int64 = 0
    public var created = false
    public var canceled = false
    public var compactRevision: Int64 = 0
    public var cancelReason = ""
    public var fragment = false
    public var events: [WatchEvent] = []

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "header", &header)
        fields.field(2, "watch_id", &watchID)
        fields.field(3, "created", &created)
        fields.field(4, "canceled", &canceled)
        fields.field(5, "compact_revision", &compactRevision)
        fields.field(6, "cancel_reason", &cancelReason)
        fields.field(7, "fragment", &fragment)
        fields.field(11, "events", &events)
    }
}

/// `mvccpb.Event`. The `kv` of a delete has only the key and the revision.
public struct WatchEvent: Message {
    public enum Kind: Int, Enumeration {
        case put, delete

        public static let names = ["PUT", "DELETE"]
    }

    public var type = Kind.put
    public var kv: KeyValue?
    public var prevKV: KeyValue?

    public init() {}

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "type", &type)
        fields.field(2, "kv", &kv)
        fields.field(3, "prev_kv", &prevKV)
    }
}
