public import HTTP
public import PeerProtocol

/// The paths of the cluster port for messages between nodes (docs/internals/protocol.md).
public enum PeerPath: String, CaseIterable, Sendable {
    case appendEntries = "/raft/append-entries"
    case requestVote = "/raft/request-vote"
    case readIndex = "/raft/read-index"
    case propose = "/raft/propose"
    case installSnapshot = "/raft/install-snapshot"
    case hello = "/raft/hello"
    case chunks = "/raft/chunks"

    public static let contentType = "application/vnd.raftd.peer"

    /// The path to which a message is sent.
    public init(_ body: PeerRequest.Body) {
        switch body {
        case .hello, .invite, .ping, .suspend, .joinCheck: self = .hello
        case .requestVote, .timeoutNow: self = .requestVote
        case .appendEntries, .heartbeat: self = .appendEntries
        case .readIndex, .renewLeases, .leaseTime: self = .readIndex
        case .propose, .administer, .withdraw: self = .propose
        case .installSnapshot: self = .installSnapshot
        case .chunks: self = .chunks
        }
    }

    /// Decodes another node's message from a request.
    /// - Throws: 415 for another media type; 400 for a frame that is malformed or was sent to the wrong path.
    public func message(in request: HTTPRequest) throws(APIError) -> PeerRequest {
        guard request.headers.first("content-type", isIgnoringCase: PeerPath.contentType) else {
            throw APIError(
                .unsupportedMediaType, "unsupported_media_type",
                "this path is for traffic between nodes, and requires \(PeerPath.contentType)")
        }
        let message = try APIError.unlessRead("invalid_frame") { try PeerCodec.decodeRequest(request.body) }
        guard PeerPath(message.body) == self else {
            throw .badRequest("invalid_frame", "this message does not belong to \(rawValue)")
        }
        return message
    }

    public static func response(_ response: PeerResponse) -> HTTPResponse {
        HTTPResponse(.ok, contentType: contentType, body: PeerCodec.encode(response))
    }
}
