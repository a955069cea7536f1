import Bytes
public import HTTP

/// `POST /raft/changed`: the node that has received a change of the members tells the others who asked for it. Its own
/// events would be lost if it is the one that leaves.
public struct ChangeNotice: Sendable, Equatable {
    private static let maximumBytes = 1_000

    public let clusterID: String
    /// Tells the event from others, so that the cluster lists it once.
    public let id: String
    public let message: String

    public init(clusterID: String, id: String, message: String) {
        self.clusterID = clusterID
        self.id = Printable.clipped(id, toBytes: Self.maximumBytes)
        self.message = Printable.clipped(Printable.line(message), toBytes: Self.maximumBytes)
    }

    /// - Throws: 400.
    public init(_ request: APIRequest) throws(APIError) {
        let object = try request.json().object
        guard let clusterID = object?["cluster_id"]?.string, let id = object?["id"]?.string,
            let message = object?["message"]?.string
        else { throw .badRequest("invalid_body", "give cluster_id, id and message") }
        self.init(clusterID: clusterID, id: id, message: message)
    }

    public var request: HTTPClientRequest {
        let body = [UInt8].object { json in
            json.pair("cluster_id", clusterID)
            json.pair("id", id)
            json.pair("message", message)
        }
        return HTTPClientRequest(
            .post, "/raft/changed", headers: [HTTPHeader("Content-Type", "application/json")], body: body)
    }
}
