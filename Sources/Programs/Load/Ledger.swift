/// The acknowledged write with the highest revision, for each key.
public struct Ledger {
    public struct Promise {
        public var revision: UInt64
        public var sequence: Int
    }

    /// By the number of the key.
    public private(set) var promises: [Promise?]

    init(keys: Int) { promises = Array(repeating: nil, count: keys) }

    mutating func acknowledge(key: Int, sequence: Int, revision: UInt64) {
        guard revision > promises[key]?.revision ?? 0 else { return }
        promises[key] = Promise(revision: revision, sequence: sequence)
    }

    public var highestRevision: UInt64 { promises.reduce(0) { max($0, $1?.revision ?? 0) } }

    /// Compares a node's keys, by their numbers, with the acknowledged writes.
    public func discrepancies(in stored: [Int: StoredKey]) -> Discrepancies {
        var all = Discrepancies()
        for (key, promise) in promises.enumerated() {
            guard let promise else { continue }
            let held = stored[key]
            if let held, held.revision > promise.revision { continue }
            if held?.revision == promise.revision, held?.sequence == promise.sequence { continue }
            let found = held.map { String($0.revision) } ?? "nothing"
            all.record(.missing, "key \(key) was acknowledged at revision \(promise.revision), found \(found)")
        }
        return all
    }
}
