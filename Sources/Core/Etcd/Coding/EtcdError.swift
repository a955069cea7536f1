/// The failure of a call: a status code of gRPC, and a text. Clients compare etcd's texts letter by letter.
public struct EtcdError: Error, Message {
    public enum Code: UInt32, Sendable {
        case unknown = 2
        case invalidArgument, deadlineExceeded, notFound
        case permissionDenied = 7
        case resourceExhausted, failedPrecondition
        case outOfRange = 11
        case unimplemented, `internal`, unavailable
        case unauthenticated = 16
    }

    private var number: UInt32 = 0
    public private(set) var message = ""

    public var code: Code { Code(rawValue: number) ?? .unknown }

    public init() {}

    public init(_ code: Code, _ message: String) { (number, self.message) = (code.rawValue, message) }

    private init(_ code: Code, server text: String) { self.init(code, "etcdserver: \(text)") }

    public mutating func visit(_ fields: inout some FieldVisitor) {
        fields.field(1, "code", &number)
        fields.field(2, "message", &message)
    }

    public static let emptyKey = EtcdError(.invalidArgument, server: "key is not provided")
    public static let keyNotFound = EtcdError(.invalidArgument, server: "key not found")
    public static let valueProvided = EtcdError(.invalidArgument, server: "value is provided")
    public static let leaseProvided = EtcdError(.invalidArgument, server: "lease is provided")
    public static let tooManyOperations = EtcdError(.invalidArgument, server: "too many operations in txn request")

    static func tooManyFields(limit: Int) -> EtcdError {
        EtcdError(
            .invalidArgument,
            "the request exceeds the limit of \(limit) fields. Nothing was changed: send it in smaller parts")
    }

    public static let duplicateKey = EtcdError(.invalidArgument, server: "duplicate key given in txn request")
    public static let requestTooLarge = EtcdError(.invalidArgument, server: "request is too large")
    public static let compacted = EtcdError(.outOfRange, server: "mvcc: required revision has been compacted")
    public static let futureRevision = EtcdError(.outOfRange, server: "mvcc: required revision is a future revision")
    public static let noSpace = EtcdError(.resourceExhausted, server: "mvcc: database space exceeded")
    public static let tooManyRequests = EtcdError(.resourceExhausted, server: "too many requests")

    public static let leaseNotFound = EtcdError(.notFound, server: "requested lease not found")
    public static let leaseExists = EtcdError(.failedPrecondition, server: "lease already exists")
    public static let leaseTooLong = EtcdError(.outOfRange, server: "too large lease TTL")

    public static let userEmpty = EtcdError(.invalidArgument, server: "user name is empty")
    public static let authenticationFailed = EtcdError(
        .invalidArgument, server: "authentication failed, invalid user ID or password")
    public static let authenticationOff = EtcdError(.failedPrecondition, server: "authentication is not enabled")
    public static let invalidToken = EtcdError(.unauthenticated, server: "invalid auth token")
    public static let permissionDenied = EtcdError(.permissionDenied, server: "permission denied")

    public static let noLeader = EtcdError(.unavailable, server: "no leader")
    public static let timedOut = EtcdError(.unavailable, server: "request timed out")
    public static let stopped = EtcdError(.unavailable, server: "server stopped")
    public static let deadlineExceeded = EtcdError(.deadlineExceeded, "context deadline exceeded")
    public static let notLeader = EtcdError(.failedPrecondition, server: "not leader")
    public static let badTransferee = EtcdError(.failedPrecondition, server: "bad leader transferee")
    public static let memberNotFound = EtcdError(.notFound, server: "member not found")
    public static let notLearner = EtcdError(.failedPrecondition, server: "can only promote a learner member")

    public static let missingLeaderKey = EtcdError(.unknown, "\"leader\" field must be provided")
    public static let notElected = EtcdError(.unknown, "election: not leader")
    public static let nobodyElected = EtcdError(.unknown, "election: no leader")
    public static let sessionExpired = EtcdError(.unknown, "mutex: session is expired")
}
