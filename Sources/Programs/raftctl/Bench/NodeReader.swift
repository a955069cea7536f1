import Bytes
import HTTP

/// Reads lists from the local state of one node.
struct NodeReader {
    /// The number of lists that are read concurrently.
    private static let width: Int = 16

    let nodes: NodeClients
    let endpoint: Endpoint
    let interruption: Interruption

    /// Calls `body` with each page of each list, and the list's position in `targets`.
    /// - Parameter member: the member of a page that has its items.
    /// - Returns: false if the node has not returned a page, or the command was interrupted.
    func read(_ targets: [String], member: String, _ body: (Int, [JSONValue]) -> Void) -> Bool {
        var pending: [(list: Int, after: String?)] = targets.indices.map { ($0, nil) }
        while !pending.isEmpty {
            guard !interruption.isReceived else { return false }
            let batch = Array(pending.suffix(Self.width))
            pending.removeLast(batch.count)
            let requests = batch.map { (address: endpoint, request: Self.request(targets[$0.list], after: $0.after)) }
            let answers = nodes.ask(requests, timeoutMilliseconds: 10_000, connections: Self.width)
            for (cursor, answer) in zip(batch, answers) {
                guard case .success(let response) = answer, response.status == .ok,
                    let page = JSONObject(reading: response.body)
                else { return false }
                body(cursor.list, page[member]?.array ?? [])
                if let next = page["next"]?.string { pending.append((cursor.list, next)) }
            }
        }
        return true
    }

    private static func request(_ target: String, after: String?) -> HTTPClientRequest {
        let start = after.map { "&start_after=\(RequestTarget.percentEncoded($0.utf8))" } ?? ""
        return HTTPClientRequest(
            .get, "\(target)\(target.contains("?") ? "&" : "?")limit=1000&consistency=stale\(start)")
    }
}
