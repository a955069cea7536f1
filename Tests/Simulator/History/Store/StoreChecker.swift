import Bytes

/// The check that all answers come from one store that carries out all writes one after the other, in the order of their revisions, and
/// agree with real time (strict serializability; Papadimitriou, "The serializability of concurrent database updates", 1979).
///
/// The revisions give the order away, so nothing is searched: the acknowledged writes are replayed in it, and every answer is computed
/// again. The places of writes of unknown outcome follow from what others saw of them; what they may have done unseen is granted.
struct StoreChecker {
    let symbols: SymbolTable
    let operations: [HistoryOperation]
    /// Surely not done: for telling what somebody saw nevertheless.
    let refused: [HistoryOperation]
    let keys: SortedKeys
    let coverage: WatchCoverage
    let observations: Observations
    let revisionTimes: RevisionTimes
    let absences: Absences
    var model: StoreModel
    var unknown: UnknownWrites
    /// The writes that have a revision, ascending by it: where they stand among the operations.
    var order: [(revision: UInt64, write: Int)] = []
    /// The placements of unknown writes that earlier attempts have ruled out.
    var excluded: Set<UnknownWrites.Placement> = []
    /// After a failed attempt: the placement of an unknown write that would have explained the violation.
    var suspect: UnknownWrites.Placement?

    private static let maximumAttempts: Int = 8

    init(_ symbols: SymbolTable, _ operations: [HistoryOperation], refused: [HistoryOperation]) {
        let operations = operations.filter(\.request.isOfKeys)
        self.symbols = symbols
        self.operations = operations
        self.refused = refused.filter(\.request.isOfKeys)
        let known = Set(operations.compactMap(\.result.revision))
        keys = SortedKeys(operations.filter(\.request.isWrite).flatMap(\.request.keys), symbols)
        coverage = WatchCoverage(operations, symbols)
        observations = Observations(in: operations) { known.contains($0) }
        revisionTimes = RevisionTimes(operations)
        absences = Absences(operations, revisionTimes, symbolCount: symbols.count)
        model = StoreModel(symbolCount: symbols.count)
        unknown = UnknownWrites(operations, symbolCount: symbols.count)
    }

    /// Unknown writes are placed greedily. If one turns out to be needed later, the check starts again without that placement.
    /// - Throws: the first contradiction of the first attempt, if no attempt explains the whole history.
    mutating func check() throws(HistoryViolation) {
        var fresh = self
        var first: HistoryViolation?
        while true {
            do {
                return try attempt()
            } catch {
                guard let suspect, excluded.count + 1 < StoreChecker.maximumAttempts else { throw first ?? error }
                first = first ?? error
                fresh.excluded.insert(suspect)
                self = fresh
            }
        }
    }

    private mutating func attempt() throws(HistoryViolation) {
        try replay()
        try checkWatches()
        var realTime = RealTimeChecker(self)
        try realTime.check()
    }

    /// The line of the write with this revision.
    func line(ofRevision revision: UInt64) -> Int? {
        let place = order.partitionPoint { $0.revision >= revision }
        return place < order.count && order[place].revision == revision ? operations[order[place].write].line : nil
    }

    func describe(_ key: Symbol) -> String { symbols.describe(key) }

    func describe(_ found: HistoryValue?) -> String {
        found.map { "\(symbols.describe($0.value)) of revision \($0.revision)" } ?? "nothing"
    }
}

/// The keys of a history in the order of their bytes.
struct SortedKeys {
    private let keys: [Symbol]
    private let symbols: SymbolTable

    init(_ keys: [Symbol], _ symbols: SymbolTable) {
        self.symbols = symbols
        self.keys = Array(Set(keys)).sorted { symbols[$0].lexicographicallyPrecedes(symbols[$1]) }
    }

    /// The keys that begin with `prefix` and sort after `startAfter`.
    func keys(prefix: Symbol, startAfter: Symbol?) -> ArraySlice<Symbol> {
        let prefix = symbols[prefix]
        var start = count { $0.lexicographicallyPrecedes(prefix) }
        if let startAfter {
            let bound = symbols[startAfter]
            start = max(start, count { !bound.lexicographicallyPrecedes($0) })
        }
        let end = count { $0.lexicographicallyPrecedes(prefix) || $0.starts(with: prefix) }
        return start < end ? keys[start..<end] : []
    }

    /// The number of keys, from the first on, that are below a bound.
    private func count(where isBelow: ([UInt8]) -> Bool) -> Int {
        keys.partitionPoint { !isBelow(symbols[$0]) }
    }
}
