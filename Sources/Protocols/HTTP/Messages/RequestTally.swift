/// The counters of a group of requests, which a server updates directly. Their owner resets them.
public final class RequestTally {
    public enum Result {
        case served
        /// The client is at fault.
        case rejected
        case failed

        /// An absent resource and a false condition are ordinary results.
        public init(_ status: HTTPStatus) {
            self =
                switch status.code {
                case ..<400, 404, 409, 412: .served
                case ..<500: .rejected
                default: .failed
                }
        }
    }

    public struct Counts: Equatable {
        public var requests: UInt64 = 0
        public var rejections: UInt64 = 0
        public var failures: UInt64 = 0
        public var nanoseconds: UInt64 = 0

        public init() {}

        public mutating func add(_ other: Counts) {
            requests += other.requests
            rejections += other.rejections
            failures += other.failures
            nanoseconds += other.nanoseconds
        }
    }

    /// The duration from which a request is slow.
    public static var slowNanoseconds: UInt64 { 1_000_000_000 }

    /// The name of the requests' token; empty without one.
    public let token: String
    public var counts = Counts()

    public init(token: String) { self.token = token }

    /// Counts the end of a request, whose start has added to `counts.requests`.
    @inline(__always)
    public func finish(_ result: Result, nanoseconds: UInt64) {
        counts.nanoseconds += nanoseconds
        switch result {
        case .served: break
        case .rejected: counts.rejections += 1
        case .failed: counts.failures += 1
        }
    }
}
