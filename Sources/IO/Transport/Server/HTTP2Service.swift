public import HTTP2

/// A protocol such as gRPC, which handles some streams of HTTP/2 itself. The other streams go to the server's handler.
public struct HTTP2Service {
    /// The names of the request fields that it needs.
    let keptFields: [[UInt8]]
    /// Decides from these fields whether a stream is its own.
    let claims: (HTTP2Stream) -> Bool
    /// Called from the loop with each event of its streams, never within a call to the session.
    let handler: (HTTP2Connection.Event, HTTP2Session) -> Void

    public init(
        keeping keptFields: [String], claims: @escaping (HTTP2Stream) -> Bool,
        handler: @escaping (HTTP2Connection.Event, HTTP2Session) -> Void
    ) {
        self.keptFields = keptFields.map { Array($0.utf8) }
        self.claims = claims
        self.handler = handler
    }
}
