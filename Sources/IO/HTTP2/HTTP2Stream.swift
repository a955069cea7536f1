import Bytes

/// A header field. Names are in lower case.
public typealias HTTP2Field = (name: String, value: String)

/// One request of a connection, and its response.
public final class HTTP2Stream {
    let id: Int32
    /// Its index among the open streams of the connection.
    var place: Int = 0
    /// The fields of the request that the connection was told to keep, in the order of their names; `nil` for those that it lacks.
    public internal(set) var fields: [[UInt8]?] = []
    /// Any object of the owner; released when the stream has closed.
    public var context: AnyObject?

    /// True if `:method` is POST.
    public internal(set) var isPost: Bool = false
    /// False if the request has ended with its head.
    public internal(set) var hasBody: Bool = true
    /// True if a trailer of the request has the digest of its body. Trailers are not kept.
    public internal(set) var hasDigestTrailer: Bool = false
    /// See ``HTTP2Connection/init(keeping:claims:)``.
    public internal(set) var isClaimed: Bool = true
    /// True if the connection leaves it to the owner to reset the stream when the request outlasts the response.
    public var isResetByOwner: Bool = false
    /// True if all of the response was framed before the request had ended.
    public internal(set) var isAnswered: Bool = false
    public private(set) var isClosed: Bool = false
    /// The bytes of the response's body that were framed.
    public private(set) var framedBytes: Int = 0

    /// All fields of a request that is not claimed.
    var head: HTTP2Head?
    /// The size of the request's fields as RFC 9113, section 6.5.2 counts it.
    var headerBytes = 0
    /// The part of the response's body from `sent` on waits for the client's window.
    var body: [UInt8] = []
    var sent = 0
    /// The pieces of the body that follow `body`.
    var pieces: Deque<[UInt8]> = Deque()
    /// True once all of the response was written.
    var isComplete: Bool = false
    /// They follow the body.
    var trailers: HTTP2Fields?
    /// True once the head of the response was written.
    public internal(set) var hasResponded: Bool = false
    var isDeferred = false
    var isReset: Bool = false

    init(id: Int32) { self.id = id }

    /// The bytes of the response that are not framed yet.
    public internal(set) var pendingBytes: Int = 0

    /// Returns all fields of a request that is not claimed, in their order, once.
    public func takeHead() -> [(name: [UInt8], value: [UInt8])] { head.take()?.copyFields() ?? [] }

    /// Appends to the body. Only small pieces are copied.
    func append(_ bytes: consuming [UInt8]) {
        guard !bytes.isEmpty else { return }
        pendingBytes += bytes.count
        if body.isEmpty {
            body = bytes
        } else if pieces.isEmpty, body.count + bytes.count <= 64 << 10 {
            body += bytes
        } else {
            pieces.append(bytes)
        }
    }

    /// Moves the next bytes of the body to `buffer`, and returns their number.
    func take(into buffer: UnsafeMutableBufferPointer<UInt8>) -> Int {
        var count: Int = 0
        while count < buffer.count, !body.isEmpty {
            let end: Int = buffer[count...].update(fromContentsOf: body[sent...].prefix(buffer.count - count))
            sent += end - count
            count = end
            guard sent == body.count else { break }
            body = pieces.popFirst() ?? []
            sent = 0
        }
        pendingBytes -= count
        framedBytes += count
        return count
    }

    func close() {
        head = nil
        body = []
        if !pieces.isEmpty { pieces = Deque() }
        pendingBytes = 0
        isClosed = true
    }
}
