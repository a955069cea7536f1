/// The acknowledged write with the highest revision, for each key.
public struct Ledger {
    public struct Promise {
        public var revision: UInt64
        public var sequence: Int
    }

    /// By the number of the key.
    public private(set) var promises: [Promise?]
    public private(set) var acknowledged = 0

    init(keys: Int) { promises = Array(repeating: nil, count: keys) }

    mutating func acknowledge(key: Int, sequence: Int, revision: UInt64) {
        acknowledged += 1
        guard revision > promises[key]?.revision ?? 0 else { return }
        promises[key] = Promise(revision: revision, sequence: sequence)
    }

    public var highestRevision: UInt64 { promises.reduce(0) { max($0, $1?.revision ?? 0) } }
}
