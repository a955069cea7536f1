import ArgumentParser
import Backups
import Bytes
import HTTP
import Raft
import StateMachine

extension ClusterClient: ShippedCluster {
    func head() throws -> LogHead {
        guard let bytes = try readLog("/v1/log") else {
            throw ToolFailure("the cluster has not returned its log: retry")
        }
        return try LogResponse(bytes).page.head
    }

    func page(from index: LogIndex) throws -> LogResponse? {
        try readLog("/v1/log?from=\(index)").map(LogResponse.init)
    }

    func record(_ shipment: Shipment) throws {
        let body: JSONValue = [
            "shipper": JSONValue(shipment.shipper), "host": .string(shipment.host),
            "location": .string(shipment.location),
            "interval": JSONValue(shipment.interval / 1000), "chain": JSONValue(shipment.chain),
            "through": JSONValue(shipment.through), "time": JSONValue(shipment.time),
            "needed_backup": shipment.neededBackup.map { JSONValue($0) } ?? .null,
        ]
        let response = try send(.json(.put, "/v1/backup/shipment", body.encoded), effect: .once)
        guard response.status == .ok else { throw ServerError(response).failure }
    }

    /// - Returns: `nil` if no member that responds has the entry.
    private func readLog(_ target: String) throws -> [UInt8]? {
        let request: HTTPClientRequest = HTTPClientRequest(.get, target, headers: logHeaders)
        return try search { Result { () throws(ToolFailure) in try askEachMember(request) } }
    }

    /// Followers before the leader. The response is streamed, so that a slow link needs no longer timeout.
    private func askEachMember(_ request: HTTPClientRequest) throws(ToolFailure) -> [UInt8]? {
        var failures: [Result<Void, ToolFailure>] = []
        var isCompacted: Bool = false
        defer { if !failures.isEmpty { forgetClientAddresses() } }
        try learnEndpoints()
        for address in try findClientAddresses().reversed() {
            var body: [UInt8] = []
            let end: StreamEnd = stream(request, from: address) { bytes in
                body += bytes
                return true
            }
            switch end {
            case .complete, .stopped: return body
            case .refused(let refusal) where refusal.code == "not_committed": return nil
            case .refused(let refusal) where refusal.code == "compacted": isCompacted = true
            case .refused(let refusal): failures.append(.failure(nodes.access.failure(refusal, from: address)))
            case .lost(let error):
                failures.append(.failure(ToolFailure(nodes.access.reason(error, at: address), ToolExit.unavailable)))
            }
        }
        if isCompacted { return nil }
        throw failures.isEmpty
            ? ToolFailure(silence ?? "no node has a client port", ToolExit.unavailable) : NodeClients.silence(failures)
    }
}
