/// The rules by which a server receives and answers a request; decided once, when its head has arrived.
public struct RequestPolicy {
    /// Reads the next piece of a body that exceeds its limit and is not kept. Once it has found what the error response needs, it returns
    /// that, which becomes the body of the refused request.
    public typealias Skimmer = ([UInt8]) -> [UInt8]?

    /// The number of the route that handles the request; see `HTTPRequest.route`.
    public var route: Int?
    /// The error for a request that has a body, which is not received then; nil accepts it.
    public var bodyRefusal: HTTPParseError?
    /// The largest accepted body, in bytes.
    public var bodyBytes: Int
    /// Appended to the message for a body that announces more.
    public var limitAdvice: String = ""
    /// Reads a body that exceeds `bodyBytes`; nil refuses the request at once.
    public var skimmer: Skimmer?
    /// True if a body of more than `bodyBytes`, or of unknown length, is not received with its head: the handler reads it in parts, and
    /// limits it.
    public var takesParts = false
    /// True if the response may be a stream. Later requests of the connection do not run before it has ended, since their responses might
    /// have to be kept without limit.
    public var mayStream = false
    /// Header fields to add to the response, whatever its status.
    public var responseHeaders: [HTTPHeader] = []

    public init(bodyBytes: Int) { self.bodyBytes = bodyBytes }
}
