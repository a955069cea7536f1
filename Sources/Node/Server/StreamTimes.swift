/// The times of event streams, in milliseconds.
struct StreamTimes {
    /// The time without an event after which a comment is sent, so that proxies keep the connection open.
    var idle: UInt64 = 10_000
    /// The minimum duration of an MCP session's stream. It then ends in order, and the client resumes it. The official SDK gives up a
    /// stream that has broken twice since it last ended in order.
    var session: UInt64 = 240_000
}
