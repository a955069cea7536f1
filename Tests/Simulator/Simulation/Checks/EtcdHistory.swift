import Etcd

/// The requests of etcd's clients and their answers. It knows no log and no state: the events of a watch give the keys at each
/// revision, and every answer must follow from those.
struct EtcdHistory {
    struct Exchange {
        let request: RequestOp
        /// The highest revision that anybody had been told when it was asked.
        let floor: Int64
        let response: ResponseOp
        let revision: Int64
    }

    /// Looked up.
    private typealias Keys = [[UInt8]: KeyValue]

    /// The keys that it judges. No other client writes them.
    static let keys: [[UInt8]] = (0..<4).map { Array("etcd/\($0)".utf8) }
    /// The lock that clients contend for. Its keys lie outside the ranges that the judged requests read and delete.
    static let lockName = Array("etcd-lock".utf8)

    /// The requests that may have happened.
    var unknown: [RequestOp] = []
    private(set) var toldRevision: Int64 = 0
    private var exchanges: [Exchange] = []
    /// The load's keys after each revision that has changed them, ascending.
    private var states: [(revision: Int64, keys: Keys)] = []

    mutating func add(_ exchange: Exchange) {
        exchanges.append(exchange)
        toldRevision = max(toldRevision, exchange.revision)
    }

    /// - Parameter events: of all keys, with what they have replaced.
    mutating func check(against events: [WatchEvent]) throws(Violation) {
        try replay(events)
        var explained: Set<Int64> = []
        for exchange in exchanges {
            let (revision, hasWritten) = (exchange.revision, exchange.response.hasWritten)
            let seen = hasWritten ? revision - 1 : revision
            guard seen >= exchange.floor else {
                throw Violation("etcd's revision \(seen) is seen after \(exchange.floor) was told")
            }
            guard !hasWritten || explained.insert(revision).inserted else {
                throw Violation("two writes have etcd's revision \(revision)")
            }
            guard let expected = outcome(of: exchange.request, after: seen, leadingTo: revision),
                expected == exchange.response.found
            else {
                throw Violation("the events up to etcd's revision \(revision) do not explain \(exchange)")
            }
        }
        for (revision, keys) in states where !explained.contains(revision) {
            let before = self.keys(at: revision - 1)
            let isExpiry = before.values.contains { ended in
                ended.lease != 0 && before.filter { $0.value.lease != ended.lease } == keys
            }
            guard
                isExpiry
                    || unknown.contains(where: { outcome(of: $0, after: revision - 1, leadingTo: revision) != nil })
            else {
                throw Violation("nobody has asked for the changes of etcd's revision \(revision)")
            }
        }
    }

    /// Revisions have no gap, an event names what it replaces, and no put happens twice.
    private mutating func replay(_ events: [WatchEvent]) throws(Violation) {
        var (keys, values, last): (Keys, Set<[UInt8]>, Int64) = ([:], [], events.first?.kv?.modRevision ?? 0)
        for event in events {
            guard let kv = event.kv, (last...last + 1).contains(kv.modRevision) else {
                throw Violation("\(event) follows etcd's revision \(last)")
            }
            last = kv.modRevision
            guard EtcdHistory.keys.contains(kv.key) else { continue }
            guard event.prevKV == keys[kv.key], event.type == .delete || values.insert(kv.value).inserted else {
                throw Violation("\(event) does not follow from the events before it")
            }
            keys[kv.key] = event.type == .put ? kv : nil
            if states.last?.revision == last { states.removeLast() }
            states.append((last, keys))
        }
    }

    private func keys(at revision: Int64) -> Keys { states.last { $0.revision <= revision }?.keys ?? [:] }

    /// The keys that each step of a request finds; `nil` if it does not lead to the keys of `revision`.
    private func outcome(of request: RequestOp, after seen: Int64, leadingTo revision: Int64) -> [[KeyValue]]? {
        let before = keys(at: seen)
        var present = before
        func find(_ range: KeyRange, in keys: Keys) -> [KeyValue] {
            EtcdHistory.keys.filter(range.contains).compactMap { keys[$0] }
        }
        func run(_ step: RequestOp) -> [[KeyValue]] {
            if let range = step.range {
                return [find(range.keys, in: range.revision > 0 ? keys(at: range.revision) : present)]
            }
            if let txn = step.txn {
                // The load asks only whether all versions are greater.
                let holds = txn.compare.allSatisfy { find($0.keys, in: before).map(\.version).min() ?? 0 > $0.version }
                return (holds ? txn.success : txn.failure).flatMap(run)
            }
            let old = find(step.deleteRange?.keys ?? KeyRange(step.put?.key ?? []), in: present)
            for kv in old { present[kv.key] = nil }
            if let put = step.put {
                var kv = old.first ?? .with { ($0.key, $0.createRevision) = (put.key, seen + 1) }
                (kv.value, kv.lease, kv.modRevision, kv.version) = (put.value, put.lease, seen + 1, kv.version + 1)
                present[put.key] = kv
            }
            return [old]
        }
        let found = run(request)
        return present == keys(at: revision) ? found : nil
    }
}

extension ResponseOp {
    fileprivate var hasWritten: Bool {
        put != nil || deleteRange?.deleted ?? 0 > 0 || txn?.responses.contains(where: \.hasWritten) == true
    }

    fileprivate var found: [[KeyValue]] {
        if let txn { return txn.responses.flatMap(\.found) }
        if let previous = put?.prevKV { return [[previous]] }
        return [range?.kvs ?? deleteRange?.prevKVs ?? []]
    }
}
