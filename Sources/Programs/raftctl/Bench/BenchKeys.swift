import Bytes
import HTTP
import Load

/// The keys of load tests in a cluster. They are recognized by name and value, so that no other key is deleted.
struct BenchKeys {
    static let listTarget: String = "/v1/kv?prefix=\(RequestTarget.percentEncoded(LoadPlan.prefix.utf8))"
    static let cleanupCommand: String = "raftctl bench --cleanup --count 0"
    /// The most operations of a transaction.
    private static let batchCount: Int = 128
    /// A put that has timed out can still commit, so the keys are listed again after each pass.
    private static let maximumPasses: Int = 5

    let client: ClusterClient

    /// The stored keys whose names the load uses, including those of other programs.
    func list() throws -> [StoredKey] {
        var keys: [StoredKey] = []
        // discarded: the count
        _ = try PagedList(target: Self.listTarget, member: "entries", isStale: false).forEach(on: client) {
            if let key = StoredKey($0) { keys.append(key) }
        }
        return keys
    }

    /// Deletes the keys of load tests whose numbers are selected.
    /// - Parameter onDeleted: called with the numbers of each deleted batch.
    func delete(where isSelected: (Int) -> Bool, onDeleted: ([Int]) -> Void) throws {
        for _ in 0..<Self.maximumPasses {
            let keys = try list().filter { $0.sequence != nil && isSelected($0.number) }
            guard !keys.isEmpty else { return }
            var start = 0
            var count = Self.batchCount
            while start < keys.count {
                StandardIO.progress("\(start) of \(keys.count) keys deleted")
                let batch = keys[start...].prefix(count)
                let response = try client.send(Self.deletion(of: batch), effect: .once)
                // A small --max-value-size also limits the keys of a transaction.
                if response.status.code == 413, count > 1 {
                    count /= 2
                    continue
                }
                if try response.document()["succeeded"]?.bool == true { onDeleted(batch.map(\.number)) }
                start += batch.count
            }
        }
        throw ToolFailure("another load test is still writing them")
    }

    private static func deletion(of keys: ArraySlice<StoredKey>) -> HTTPClientRequest {
        let comparisons = keys.map { #"{"key":"\#(LoadPlan.key($0.number))","revision":\#($0.revision)}"# }
        let deletes = keys.map { #"{"delete":{"key":"\#(LoadPlan.key($0.number))"}}"# }
        let body = #"{"compare":[\#(comparisons.joined(separator: ","))],"then":[\#(deletes.joined(separator: ","))]}"#
        return .json(.post, "/v1/txn", Array(body.utf8), headers: [IdempotencyHeader.make(nil)])
    }
}
