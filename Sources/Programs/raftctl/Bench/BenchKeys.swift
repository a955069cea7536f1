import Bytes
import HTTP
import Load

/// The keys of load tests in a cluster. They are recognized by name and value, so that no other key is deleted.
final class BenchKeys: BenchData {
    private static let listTarget: String = "/v1/kv?prefix=\(RequestTarget.percentEncoded(LoadPlan.prefix.utf8))"
    /// The most operations of a transaction.
    private static let batchCount: Int = 128
    /// A put that has timed out can still commit, so the keys are listed again after each pass.
    private static let maximumPasses: Int = 5

    let checkedKinds: [Discrepancies.Kind] = [.missing]
    let cleanupCommand: String = "raftctl bench --cleanup --count 0"

    private let client: ClusterClient
    private let plan: LoadPlan
    private var workload: KeyWorkload?
    /// The numbers of the keys that earlier runs have left.
    private var earlier: Set<Int> = []
    /// The numbers of the keys that are known to be absent after a deletion.
    private var absent: Set<Int> = []
    private var deletedCount: Int = 0

    init(client: ClusterClient, plan: LoadPlan) {
        self.client = client
        self.plan = plan
    }

    var highestRevision: UInt64 { workload?.ledger.highestRevision ?? 0 }

    var tallies: [Tally] {
        let left = earlier.union(workload?.writtenKeys ?? []).subtracting(absent)
        let first = LoadPlan.key(left.min() ?? 0)
        let names = left.count == 1 ? first : "\(first) to \(LoadPlan.key(left.max() ?? 0))"
        return [Tally(noun: "key", deleted: deletedCount, left: left.count, names: names)]
    }

    func prepare() throws -> any Workload {
        let stored = try list()
        earlier = Set(stored.filter { $0.sequence != nil }.map(\.number))
        let workload = KeyWorkload(plan: plan, foreignKeys: Set(stored.filter { $0.sequence == nil }.map(\.number)))
        self.workload = workload
        return workload
    }

    func compare(_ node: NodeReader) -> Discrepancies? {
        var stored: [Int: StoredKey] = [:]
        let isComplete = node.read([Self.listTarget], member: "entries") { _, entries in
            for key in entries.compactMap(StoredKey.init) { stored[key.number] = key }
        }
        return isComplete ? workload?.ledger.discrepancies(in: stored) : nil
    }

    func delete(includingEarlierRuns: Bool) throws {
        let written = workload?.writtenKeys ?? []
        try delete { includingEarlierRuns || written.contains($0) }
        absent.formUnion(includingEarlierRuns ? written.union(earlier) : written)
    }

    /// The stored keys whose names the load uses, including those of other programs.
    private func list() throws -> [StoredKey] {
        var keys: [StoredKey] = []
        // discarded: the count
        _ = try PagedList(target: Self.listTarget, member: "entries", isStale: false).forEach(on: client) {
            if let key = StoredKey($0) { keys.append(key) }
        }
        return keys
    }

    /// Deletes the keys of load tests whose numbers are selected.
    private func delete(where isSelected: (Int) -> Bool) throws {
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
                if try response.document()["succeeded"]?.bool == true {
                    deletedCount += batch.count
                    absent.formUnion(batch.map(\.number))
                }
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
