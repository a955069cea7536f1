/// The limits for messages and connections. All sizes are in bytes.
public struct HTTPLimits: Sendable, Hashable {
    /// The request or status line without its line end; a longer one is refused with 414.
    public var startLineBytes = 16 << 10
    /// All header lines with their line ends; more is refused with 431.
    public var headerSectionBytes = 32 << 10
    /// The number of header fields; more is refused with 431.
    public var headerCount = 100
    /// A body without its chunked coding; a larger one is refused with 413. `RequestPolicy.bodyBytes` overrides it for a request.
    public var bodyBytes = 1 << 20
    /// The part of a body beyond its limit that `RequestPolicy.skimmer` may read for the error response.
    public var skimmedBytes = 64 << 20
    /// All chunk extensions of a message together.
    public var chunkExtensionBytes = 4 << 10
    /// All trailer lines with their line ends.
    public var trailerSectionBytes = 8 << 10
    /// The number of unanswered requests of a connection; at the limit the server stops reading.
    public var pipelinedRequests = 128
    /// True if pipelined requests with unsafe methods may run concurrently. RFC 9112, section 9.3.2, allows it for safe methods only, so
    /// client and server must have agreed on it.
    public var runsUnsafeInParallel = false
    /// Responses are encoded while fewer bytes than this wait to be sent; one response may exceed it.
    public var outputBytes = 256 << 10

    public init() {}
}
