public import HTTP

/// Puts of keys, mixed with linearizable reads if the plan has any.
public final class KeyWorkload: Workload {
    public private(set) var ledger: Ledger
    /// The numbers of the keys that a put has written, or may have written.
    public private(set) var writtenKeys: Set<Int> = []

    private let plan: LoadPlan
    private let keyNumbers: [Int]
    private var putCount: Int = 0

    /// - Parameter foreignKeys: the numbers of keys that hold other data, and are skipped.
    public init(plan: LoadPlan, foreignKeys: Set<Int>) {
        self.plan = plan
        keyNumbers = Array((0...).lazy.filter { !foreignKeys.contains($0) }.prefix(plan.items))
        ledger = Ledger(keys: plan.items + foreignKeys.count)
    }

    public func begin(_ sequence: Int) -> LoadRequest {
        let isRead = plan.isRead(sequence) && putCount > 0
        // Reads jump among the keys that were put: 7919 is prime.
        let key = keyNumbers[isRead ? sequence * 7919 % min(putCount, plan.items) : putCount % plan.items]
        if !isRead { putCount += 1 }
        let path = "/v1/kv/" + LoadPlan.key(key)
        let http = isRead ? HTTPClientRequest(.get, path) : HTTPClientRequest(.put, path, body: plan.value(sequence))
        return LoadRequest(http: http, sequence: sequence, item: key)
    }

    public func accept(_ response: HTTPClientResponse, to request: LoadRequest) -> LoadProgress {
        // A key may be read before its first put is done.
        guard request.isWrite else { return .completed }
        guard let revision = response.revision else { return .failed("200 without an ETag") }
        if ledger.promises[request.item] == nil { writtenKeys.insert(request.item) }
        ledger.acknowledge(key: request.item, sequence: request.sequence, revision: revision)
        return .completed
    }

    public func markUncertain(_ request: LoadRequest) { writtenKeys.insert(request.item) }
}
