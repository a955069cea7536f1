public import Bytes
public import Raft

/// One version of a key in etcd.
public struct ImportedEntry: Sendable {
    public var value: [UInt8] = []
    public var created: Int64 = 0
    public var modified: Int64 = 0
    public var version: Int64 = 0
    public var lease: Int64 = 0

    public init() {}

    fileprivate var life: KeyLife { .make(created: created, modified: modified, version: version, lease: lease) }
}

/// Builds a state from etcd's data. Everything passes through the loaders of snapshot items, which validate it.
///
/// A key's log index is its mod revision. The leases take the indexes after the store's revision as their tokens.
public struct ImportedState {
    /// The longest key that can be imported, in bytes.
    public static let maximumKeyCount: Int = Key.maximumEtcdCount

    private var state: StateMachine = StateMachine()
    private var keys: KeyValueStore.Loader = KeyValueStore.Loader()
    private var lives: ByteWriter = ByteWriter()
    private var revisions: KeyRevisions.Loader = KeyRevisions.Loader()

    /// - Parameters:
    ///   - revision: the store's revision.
    ///   - floor: all changes from this revision on will be added; 0 if none was ever dropped.
    ///   - compacted: the revision of the last compaction, or 0.
    public init(revision: Int64, floor: Int64, compacted: Int64) throws(ByteReader.Failure) {
        var item: ByteWriter = ByteWriter()
        for number in [revision, floor, compacted] { item.appendVarint(UInt64(number)) }
        var reader: ByteReader = ByteReader(item.bytes)
        try revisions.restore(from: &reader)
        state.position = LogPosition(index: UInt64(revision), term: 1)
        state.diskFormat = .v7
    }

    /// The share of the history's budget that a change takes, in bytes.
    public static func cost(ofChangeTo key: [UInt8], replacing before: ImportedEntry?) -> Int {
        ChangeTotals.cost(keyCount: key.count, replacedCount: before?.value.count ?? 0)
    }

    /// Adds a current key. Keys must ascend.
    public mutating func add(_ key: [UInt8], _ entry: ImportedEntry) throws(ByteReader.Failure) {
        var item: ByteWriter = ByteWriter(reserving: key.count + entry.value.count + 32)
        item.appendLengthPrefixed(key)
        item.appendVarint(UInt64(entry.modified))
        item.appendLengthPrefixed(entry.value)
        var reader: ByteReader = ByteReader(item.bytes)
        try keys.restore(from: &reader, end: state.position.index)
        lives.appendLengthPrefixed(key)
        entry.life.encode(into: &lives)
    }

    /// Adds a change to the history. Revisions must not descend.
    public mutating func addChange(
        to key: [UInt8], at revision: Int64, replacing before: ImportedEntry?
    ) throws(ByteReader.Failure) {
        var item: ByteWriter = ByteWriter(reserving: Self.cost(ofChangeTo: key, replacing: before))
        item.appendVarint(UInt64(revision))
        item.appendLengthPrefixed(key)
        if let before {
            item.append(kind: 1, UInt64(before.modified), before.value, before.life as KeyLife?)
        } else {
            item.append(kind: 0)
        }
        var reader: ByteReader = ByteReader(item.bytes)
        try revisions.restore(from: &reader)
    }

    /// Adds a lease with a token of its own: the leader keeps one timer per token. Ids must ascend as unsigned numbers.
    /// - Precondition: `seconds` is within ``EtcdLease/seconds``.
    public mutating func addLease(id: Int64, seconds: Int64) throws(ByteReader.Failure) {
        state.position = LogPosition(index: state.position.index + 1, term: 1)
        let lease: Lease = Lease(
            owner: Array("etcd".utf8), value: [], milliseconds: UInt64(seconds) * 1000, token: state.position.index)
        var item: ByteWriter = ByteWriter()
        item.appendLengthPrefixed(EtcdLease.name(id))
        lease.encode(into: &item)
        item.appendVarint(0)
        var reader: ByteReader = ByteReader(item.bytes)
        try state.leases.restore(from: &reader, end: state.position.index)
    }

    /// Enables authentication without creating a token. Only a node's operator token is accepted then.
    public mutating func requireTokens() throws(ByteReader.Failure) {
        var item: ByteWriter = ByteWriter()
        item.append(state.position.index)
        item.append(flag: true)
        var reader: ByteReader = ByteReader(item.bytes)
        try state.tokens.restore(from: &reader, end: state.position.index)
    }

    /// The state, without members. Call it once.
    public mutating func finish() throws(ByteReader.Failure) -> StateMachine {
        state.keys = keys.finish()
        var reader: ByteReader = ByteReader(lives.bytes)
        while !reader.isAtEnd { try state.keys.restoreLife(from: &reader) }
        state.history.revisions = revisions.finish(state.keys.map)
        return state
    }
}

extension StateMachine {
    /// Like ``rebased(to:configuration:)``, but etcd's revision and history stay as they are.
    public func rebasedKeepingEtcdHistory(to position: LogPosition, configuration: Configuration) -> StateMachine {
        var state: StateMachine = rebased(to: position, configuration: configuration)
        state.history.revisions = history.revisions
        return state
    }
}
