import Bytes

/// The values that clients saw at revisions which no acknowledged write has: traces of writes without an answer.
struct Observations {
    struct Observation {
        enum Content: Equatable {
            case value(Symbol)
            /// Some value.
            case present
            case deleted
        }

        let key: Symbol
        let content: Content
        let line: Int
        /// The time of the report.
        let end: UInt64
    }

    /// Looked up by revision.
    private var byRevision: [UInt64: [Observation]] = [:]
    /// Ascending.
    private(set) var revisions: [UInt64] = []
    /// At which revisions a key was seen to have got a value; ascending.
    private var values: [Pair: [UInt64]] = [:]

    private struct Pair: Hashable {
        let key: Symbol
        let value: Symbol
    }

    /// - Parameter isKnown: whether an acknowledged write has the revision.
    init(in operations: [HistoryOperation], isKnown: (UInt64) -> Bool) {
        for operation in operations {
            Observations.forEach(in: operation) { revision, key, content in
                guard !isKnown(revision) else { return }
                let observation = Observation(
                    key: key, content: content, line: operation.line, end: operation.end ?? .max)
                add(observation, at: revision)
            }
        }
        revisions = byRevision.keys.sorted()
        for revision in revisions {
            for observation in self[revision] {
                guard case .value(let value) = observation.content else { continue }
                values[Pair(key: observation.key, value: value), default: []].append(revision)
            }
        }
    }

    private mutating func add(_ observation: Observation, at revision: UInt64) {
        let same = byRevision[revision]?.firstIndex { $0.key == observation.key && $0.content == observation.content }
        guard let same else { return byRevision[revision, default: []].append(observation) }
        if byRevision[revision]?[same].end ?? 0 > observation.end { byRevision[revision]?[same] = observation }
    }

    /// The observations at a revision, each thing as it was seen first.
    subscript(revision: UInt64) -> [Observation] { byRevision[revision] ?? [] }

    /// The number of times that a key was seen to get a value at `revision` or later.
    func count(of value: Symbol, under key: Symbol, since revision: UInt64) -> Int {
        values[Pair(key: key, value: value)]?.count { $0 >= revision } ?? 0
    }

    private static func forEach(
        in operation: HistoryOperation, _ body: (UInt64, Symbol, Observation.Content) -> Void
    ) {
        switch (operation.request, operation.result) {
        case (.get(let key, _), .value(let found?)): body(found.revision, key, .value(found.value))
        case (.list, .page(let page)):
            for entry in page.entries { body(entry.found.revision, entry.key, .value(entry.found.value)) }
        case (.put(let key, _, _), .conditionFailed(let revision?)),
            (.delete(let key, _), .conditionFailed(let revision?)):
            body(revision, key, .present)
        case (.transaction(let transaction), .transaction(let succeeded, _, let results)):
            for (step, result) in zip(transaction.branch(succeeded), results) {
                if case .get(let found?) = result { body(found.revision, step.key, .value(found.value)) }
            }
        case (.watch, .events(let events, _)):
            for event in events { body(event.revision, event.key, event.value.map { .value($0) } ?? .deleted) }
        default: break
        }
    }
}

/// The stretches of a key's history that watches told completely.
struct WatchCoverage {
    private struct Stretch {
        let prefix: [UInt8]
        let revisions: ClosedRange<UInt64>
    }

    private let symbols: SymbolTable
    /// Ascending by their first revision.
    private let stretches: [Stretch]

    init(_ operations: [HistoryOperation], _ symbols: SymbolTable) {
        self.symbols = symbols
        stretches = operations.compactMap { operation in
            guard case .watch(let prefix, let from) = operation.request,
                case .events(_, let until) = operation.result, from <= until
            else { return nil }
            return Stretch(prefix: symbols[prefix], revisions: from...until)
        }.sorted { $0.revisions.lowerBound < $1.revisions.lowerBound }
    }

    /// True if watches told all that happened to `key` from one revision to another, or nothing lies between.
    func covers(_ key: Symbol, from first: UInt64, through last: UInt64) -> Bool {
        var next = first
        let key = symbols[key]
        for stretch in stretches where key.starts(with: stretch.prefix) {
            if next > last || stretch.revisions.lowerBound > next { break }
            next = max(next, stretch.revisions.upperBound + 1)
        }
        return next > last
    }
}

/// The highest revision that any answer had named by a time.
struct RevisionTimes {
    /// Ascending by time; each with the highest revision so far.
    private var ends: [(time: UInt64, revision: UInt64)] = []

    init(_ operations: [HistoryOperation]) {
        for operation in operations {
            guard let end = operation.end else { continue }
            switch (operation.request, operation.result) {
            case (.list, .page(let page)): ends.append((end, page.revision))
            default: if let revision = operation.result.revision { ends.append((end, revision)) }
            }
        }
        ends.sort { $0.time < $1.time }
        for place in ends.indices.dropFirst() {
            ends[place].revision = max(ends[place].revision, ends[place - 1].revision)
        }
    }

    /// The highest revision of all.
    var lastRevision: UInt64 { ends.last?.revision ?? 0 }

    /// The highest revision named before `time`: what begins then has a higher one.
    func revision(before time: UInt64) -> UInt64 {
        let count = ends.partitionPoint { $0.time >= time }
        return count == 0 ? 0 : ends[count - 1].revision
    }
}

/// The reads that found a key absent without saying at which revision. When they began tells which delete they saw.
struct Absences {
    private struct Absence {
        /// The store had surely come so far when the client asked.
        let floor: UInt64
        /// The time of the answer.
        let end: UInt64
    }

    /// By the number of the key's symbol.
    private var byKey: [[Absence]]

    init(_ operations: [HistoryOperation], _ revisionTimes: RevisionTimes, symbolCount: Int) {
        byKey = Array(repeating: [], count: symbolCount)
        for operation in operations {
            guard let end = operation.end, let key = Absences.key(foundAbsentBy: operation) else { continue }
            byKey[Int(key.number)].append(Absence(floor: revisionTimes.revision(before: operation.start), end: end))
        }
    }

    private static func key(foundAbsentBy operation: HistoryOperation) -> Symbol? {
        switch (operation.request, operation.result) {
        case (.get(let key, isStale: false), .value(nil)), (.put(let key, _, _), .conditionFailed(nil)),
            (.delete(let key, _), .conditionFailed(nil)):
            key
        default: nil
        }
    }

    /// True if somebody found `key`, which had something at `revision`, absent after that and before `time`.
    func contains(_ key: Symbol, after revision: UInt64, before time: UInt64) -> Bool {
        byKey[Int(key.number)].contains { $0.floor >= revision && $0.end < time }
    }
}
