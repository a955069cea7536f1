/// The resources that the `HTTP2Exchange`s of a connection or of a server hold.
///
/// The limits apply to the server. Each connection has an allowance beyond them, so that no client shuts out the others.
struct ExchangeLoad {
    /// The allowance of a connection.
    static let freeRequests: Int = 8
    static let freeBytes: Int = 256 << 10

    var requests: Int = 0
    /// The bodies that are received whole, until their requests are answered.
    var bodyBytes: Int = 0
    /// The bytes of bodies in parts that have arrived before they were asked for.
    var unreadBytes: Int = 0

    mutating func replace(_ old: ExchangeLoad, with new: ExchangeLoad) {
        requests += new.requests - old.requests
        bodyBytes += new.bodyBytes - old.bodyBytes
        unreadBytes += new.unreadBytes - old.unreadBytes
    }
}
