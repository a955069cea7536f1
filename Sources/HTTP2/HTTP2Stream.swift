/// A header field. Names are in lower case.
public typealias HTTP2Field = (name: String, value: String)

/// One request of a connection, and its response.
public final class HTTP2Stream {
    let id: Int32
    /// The fields of the request that the connection was told to keep, in the order of their names; `nil` for those that it lacks.
    public internal(set) var fields: [[UInt8]?]
    /// Any object of the owner; released when the stream has closed.
    public var context: AnyObject?

    /// The size of the request's fields as RFC 9113, section 6.5.2 counts it.
    var headerBytes = 0
    /// The part of the response's body from `sent` on waits for the client's window.
    var body: [UInt8] = []
    var sent = 0
    /// Set once the response is complete; they follow the body.
    var trailers: HTTP2Fields?
    var hasResponded = false
    var isDeferred = false
    var isClosed = false

    init(id: Int32, fieldCount: Int) {
        self.id = id
        fields = Array(repeating: nil, count: fieldCount)
    }

    /// The bytes of the response that are not framed yet.
    public var pendingBytes: Int { body.count - sent }
}
