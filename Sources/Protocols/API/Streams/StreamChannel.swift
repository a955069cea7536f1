public import HTTP

/// The connection to one reader of a session log.
public protocol StreamChannel: AnyObject {
    /// False while the client has yet to accept earlier parts.
    var isWritable: Bool { get }
    /// True if the client has closed its sending side.
    var hasClientLeft: Bool { get }

    func respond(_ response: HTTPResponse)
    func begin(_ head: HTTPResponse)
    func write(_ bytes: [UInt8])
    func end(_ ending: StreamEnding)
}

/// The end of a streamed body.
public enum StreamEnding: Sendable {
    case complete
    /// All parts are delivered, and then the client sees an error.
    case incomplete
    /// The connection is reset.
    case aborted
}

/// The clock, timer and turns of ``LogStreams``.
public protocol StreamEnvironment: AnyObject {
    /// A monotonic clock.
    var nowNanoseconds: UInt64 { get }
    var shouldYield: Bool { get }

    func begin(_ activity: String)
    func deferLong(_ work: @escaping () -> Void)
    func startTimer(everyMilliseconds interval: UInt64, _ tick: @escaping () -> Void)
    func stopTimer()
}
