import Bytes
public import HTTP

/// `POST /raft/stopping`: a member announces its clean stop, which the timeline then tells from a failure.
public struct StopNotice: Sendable, Equatable {
    public let nodeID: String
    public let clusterID: String
    /// The start of the member's process, in Unix milliseconds.
    public let startedAt: UInt64

    public init(nodeID: String, clusterID: String, startedAt: UInt64) {
        self.nodeID = nodeID
        self.clusterID = clusterID
        self.startedAt = startedAt
    }

    /// - Throws: 400.
    public init(_ request: APIRequest) throws(APIError) {
        let object = try request.json().object
        guard let nodeID = object?["node_id"]?.string, let clusterID = object?["cluster_id"]?.string,
            let startedAt = object?["started"]?.uint64
        else { throw .badRequest("invalid_body", "give node_id, cluster_id and started") }
        self.init(nodeID: nodeID, clusterID: clusterID, startedAt: startedAt)
    }

    public var request: HTTPClientRequest {
        let body = [UInt8].object { json in
            json.pair("node_id", nodeID)
            json.pair("cluster_id", clusterID)
            json.pair("started", startedAt)
        }
        return HTTPClientRequest(
            .post, "/raft/stopping", headers: [HTTPHeader("Content-Type", "application/json")], body: body)
    }
}
