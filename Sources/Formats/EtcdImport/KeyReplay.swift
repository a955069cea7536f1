import Bytes
import StateMachine

/// Replays etcd's records in revision order. The result is the current keys, and the newest history that fits a budget.
///
/// Up to the compacted revision the records are incomplete, and only give the starting point. After it no revision or
/// version may be missing.
struct KeyReplay {
    struct Change {
        let revision: Int64
        let key: [UInt8]
        let before: ImportedEntry?

        var cost: Int { ImportedState.cost(ofChangeTo: key, replacing: before) }
    }

    var entries: [[UInt8]: ImportedEntry] = [:]
    var changes: Deque<Change> = Deque()
    /// The store's revision. A compaction may have removed its records.
    private(set) var revision: Int64
    /// `changes` has all changes from this revision on. The compacted revision itself may have lost its deletes.
    private(set) var floor: Int64
    private let compacted: Int64
    private let budget: Int
    private var historySize: Int = 0
    /// The number of records of `revision` that were read, if that is after the compacted one.
    private var recordCount: UInt64 = 0

    /// - Parameter budget: for the history, in bytes.
    init(_ database: EtcdDatabase, budget: Int) throws {
        self.budget = budget
        compacted = database.compacted
        revision = max(1, compacted)
        floor = compacted == 0 ? 0 : compacted + 1
        try database.file.forEach(in: "key") { try replay($0, $1) }
    }

    private mutating func replay(_ name: ArraySlice<UInt8>, _ record: ArraySlice<UInt8>) throws(ImportFailure) {
        let isDelete: Bool = name.count == 18 && name.last == UInt8(ascii: "t")
        guard name.count == 17 || isDelete, name[name.startIndex + 8] == UInt8(ascii: "_"),
            name.bigEndian <= EtcdDatabase.maximumRevision
        else { throw .corrupt("the record after revision \(revision) has an invalid revision") }
        let main: Int64 = Int64(name.bigEndian)
        // `etcdutl snapshot restore --bump-revision` leaves an empty record at the compacted revision.
        if record.isEmpty, main <= compacted { return }
        let (key, entry): ([UInt8], ImportedEntry) = try Self.decode(record, at: main, isDelete: isDelete)
        let before: ImportedEntry? =
            isDelete ? entries.removeValue(forKey: key) : entries.updateValue(entry, forKey: key)
        guard main > compacted else { return }
        try advance(to: main, sub: name.dropFirst(9).bigEndian)
        let follows: Bool = entry.created == before?.created ?? main && entry.version - 1 == before?.version ?? 0
        guard isDelete ? before != nil : follows else {
            throw .corrupt("the change at revision \(main) does not follow from the key's previous version")
        }
        keep(Change(revision: main, key: key, before: before))
    }

    private static func decode(
        _ record: ArraySlice<UInt8>, at revision: Int64, isDelete: Bool
    ) throws(ImportFailure) -> ([UInt8], ImportedEntry) {
        var key: [UInt8] = []
        var entry: ImportedEntry = ImportedEntry()
        var hasUnknownField: Bool = false
        try record.forEachField(of: "the record of revision \(revision)") { field, number, bytes in
            switch field {
            case 1: key = Array(bytes)
            case 2: entry.created = number
            case 3: entry.modified = number
            case 4: entry.version = number
            case 5: entry.value = Array(bytes)
            case 6: entry.lease = number
            default: hasUnknownField = true
            }
        }
        let isValidPut: Bool =
            entry.modified == revision && entry.created > 0 && entry.created <= revision && entry.version > 0
            && entry.version <= EtcdDatabase.maximumRevision
        guard !key.isEmpty, !hasUnknownField, isDelete || isValidPut else {
            throw .corrupt("the record of revision \(revision) has invalid fields")
        }
        return (key, entry)
    }

    private mutating func advance(to main: Int64, sub: UInt64) throws(ImportFailure) {
        guard main == revision + 1 && sub == 0 || main == revision && sub == recordCount && sub > 0 else {
            throw .corrupt("changes are missing between revisions \(revision) and \(main)")
        }
        revision = main
        recordCount = sub + 1
    }

    /// Appends a change, and drops whole revisions from the start until the history fits.
    private mutating func keep(_ change: Change) {
        changes.append(change)
        historySize += change.cost
        while let oldest = changes.first, historySize > budget || oldest.revision < floor {
            floor = oldest.revision + 1
            historySize -= changes.removeFirst().cost
        }
    }
}
