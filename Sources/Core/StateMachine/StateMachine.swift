import Bytes
public import Raft

// The parts of the state, all in one list: snapshots, the hash and the size go over it.
//
// **A new kind of state** gets a folder with a type like ``HeapTags``: it keeps the data, carries out its commands, and knows its size, its hash and
// its items in a snapshot. The command and the outcome stand beside it, with their bytes. Then it needs
//
// 1. here: a property, a case of `Part`, and a line wherever the compiler now misses one. It does not ask for `contentBytes`: without a
//    term there, `--max-state-size` does not count the new part;
// 2. in Operation.swift, Outcome.swift and StateMachine+Operations.swift: a case each;
// 3. in StateHash.swift: a kind of element, as the last one: an earlier place changes all hashes, and old snapshots are refused;
// 4. to read it: a case of `Query` and `Answer`, and a line in StateMachine+Queries.swift of Replica;
// 5. in EntryDescription.swift of raftctl: its command in words;
// 6. its commands in RandomLoad.swift of the tests, and its items in docs/internals/disk-format.md.
//
// Its commands need a new ``DiskFormat``, which `Operation.requiredFormat` names.
// As long as the new part is empty, snapshots and hashes are the same as before, so their versions stay.

/// The replicated state: the committed entries, applied in order, make the same one on every node (thesis 2.1).
///
/// Deterministic: the only inputs are the entries. Nothing here reads a clock, a hash seed or a locale. A copy takes O(1), is not changed by later
/// entries, and may be read on another thread.
public struct StateMachine: Sendable {
    /// The last entry applied; zero before the first.
    public internal(set) var position = LogPosition.zero
    /// The time of the last command applied, in Unix milliseconds.
    public internal(set) var lastTimestamp: UInt64 = 0
    /// The members, as the last configuration entry applied tells them.
    public internal(set) var configuration = Configuration.none
    /// The index of that entry; 0 before the first.
    public internal(set) var configurationIndex: LogIndex = 0
    /// The hashes of their states that the members have reported, and the verdict.
    public internal(set) var comparison = CorruptionCheck()
    /// The time by which the parts forget.
    var clock = LogClock()

    var members = MemberDirectory()
    var keys = KeyValueStore()
    /// The outcomes of requests that nodes forward.
    var retries = RetryTable()
    /// The outcomes of requests that clients gave a key.
    var idempotencyTable: IdempotencyTable
    var history: ChangeHistory
    var sessionLogs = SessionLogs()
    var sessionStages: SessionStages = SessionStages()
    var changeOrder: ChangeOrder = ChangeOrder()
    var heapTags = HeapTags()
    public internal(set) var contents = HeapContents()
    var mcpSessions: MCPSessions
    var tokens = AccessTokens()
    var leases = Leases()
    var alarms = EtcdAlarms()
    public internal(set) var backups: BackupState = BackupState()
    public internal(set) var settings: PublishedSettings = PublishedSettings()
    public internal(set) var purges: PurgeState = PurgeState()
    public internal(set) var removedDisks: RemovedDisks = RemovedDisks()
    /// The format of the last upgrade entry, which decides how later entries are applied.
    public internal(set) var diskFormat = DiskFormat.v2

    // Neither encoded nor hashed: nodes may differ in these.

    /// The subjects of session commands. A bound writer's appends are in no history.
    var changedSessionLogs: RecentChanges<[UInt8]> = RecentChanges()
    /// The part of ``work`` that changes no key.
    var otherWork: UInt64 = 0
    /// The hash that this node's state had at the last comparison, if it applied that entry itself.
    public internal(set) var noted: NotedHash?
    /// The first entry that a later release made. From there on this state is not the cluster's, and whoever applies entries must stop.
    public internal(set) var unknownEntry: UnknownEntry?

    /// The state before the first entry.
    public init() { self.init(history: .keys) }

    /// An empty state with other limits.
    init(
        history: EventHistory.Limits = .keys, idempotencyTable: IdempotencyTable.Limits = .standard,
        resources: EventHistory.Limits = .resources, mcpSessions: MCPSessions.Limits = .standard
    ) {
        self.history = ChangeHistory(keys: history, resources: resources)
        self.idempotencyTable = IdempotencyTable(limits: idempotencyTable)
        self.mcpSessions = MCPSessions(limits: mcpSessions)
    }
}

extension StateMachine {
    /// A part of the state, in the order in which a snapshot has them. The number is that of its frames there; 1 and 8 are taken.
    enum Part: UInt8, CaseIterable, Sendable {
        case members = 2
        case keys = 3
        case retrySessions = 4
        /// Of the sessions before.
        case retryOutcomes = 5
        case idempotencyTable = 6
        case keyEvents = 7
        case sessionLogs = 9
        case heapTags = 10
        case resourceChanges = 11
        case mcpSessions = 12
        case tokens = 13
        case leases = 14
        case diskFormat = 15
        case heapContents = 16
        case keyLives = 17
        case keyRevisions = 18
        case alarms = 19
        case backups = 20
        case settings = 21
        case sessionStages = 22
        case purges = 23
        case changeOrder = 24
        case removedDisks = 25
        case keyTicks = 26
        case keyRenewals = 27
    }

    /// About how many bytes of memory a part takes: a sum over what is there, the same on every node.
    func byteCount(of part: Part) -> Int {
        switch part {
        case .members: members.bytes
        case .keys: keys.bytes
        case .retrySessions: retries.bytes
        case .retryOutcomes: 0  // Counted with their sessions.
        case .idempotencyTable: idempotencyTable.bytes
        case .keyEvents: history.keys.bytes
        case .sessionLogs: sessionLogs.bytes
        case .sessionStages: sessionStages.logs.bytes
        case .heapTags: heapTags.bytes
        case .resourceChanges: history.resources.bytes
        case .mcpSessions: mcpSessions.bytes
        case .tokens: tokens.bytes
        case .leases: leases.bytes
        case .diskFormat, .alarms, .backups, .settings, .purges, .changeOrder, .removedDisks: 0
        case .keyTicks: leases.keyClock.bytes
        case .keyRenewals: 0  // Counted with the ticks.
        case .keyLives: 0  // Counted with their keys.
        case .keyRevisions: history.revisions.bytes
        case .heapContents: contents.bytes
        }
    }

    /// The sum of the hashes of all elements of a part.
    private func hash(of part: Part) -> StateHash {
        switch part {
        case .members: .zero  // Hashed with the head.
        case .keys: keys.hash
        case .retrySessions: retries.hash
        case .retryOutcomes: .zero  // Hashed with their sessions.
        case .idempotencyTable: idempotencyTable.hash
        case .keyEvents: history.keys.hash
        case .sessionLogs: sessionLogs.hash + sessionLogs.archive.hash
        case .sessionStages: sessionStages.logs.hash
        case .heapTags: heapTags.hash
        case .resourceChanges: history.resources.hash
        case .mcpSessions: mcpSessions.hash
        case .tokens: tokens.hash
        case .leases: leases.hash
        case .diskFormat: diskFormat.hash
        case .heapContents: contents.hash
        case .keyLives: .zero  // Hashed with their keys.
        case .keyRevisions: history.revisions.hash
        case .alarms: alarms.hash
        case .backups: backups.hash
        case .settings: settings.hash
        case .purges: purges.hash
        case .changeOrder: changeOrder.hash
        case .removedDisks: removedDisks.hash
        case .keyTicks: leases.keyClock.hash
        case .keyRenewals: .zero  // Hashed with the ticks.
        }
    }

    /// The numbers of items of a part that the head of a snapshot tells. None for a part that is new: the head stays as it is.
    private func itemCounts(of part: Part) -> [Int] {
        switch part {
        case .members: [members.attributes.count]
        case .keys: [keys.count]
        case .retrySessions: [retries.sessionCount]
        case .retryOutcomes: [retries.outcomeCount]
        case .idempotencyTable: [idempotencyTable.count]
        case .keyEvents: [history.keys.count]
        case .sessionLogs: [sessionLogs.count, Int(sessionLogs.entryCount)]
        case .heapTags: [heapTags.count]
        case .resourceChanges: [history.resources.count]
        case .mcpSessions: [mcpSessions.count]
        case .tokens, .leases, .diskFormat, .heapContents, .keyLives, .keyRevisions, .alarms, .backups, .settings,
            .sessionStages, .purges, .changeOrder, .removedDisks, .keyTicks, .keyRenewals:
            []
        }
    }

    /// Writes items of a part, from the cursor on, until the frame is full.
    /// - Returns: `true` when nothing is left of the part.
    func encode(_ part: Part, from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        switch part {
        case .members: return members.encode(from: &cursor, into: &writer)
        case .keys: return keys.encode(from: &cursor, into: &writer)
        case .retrySessions: return retries.encodeSessions(from: &cursor, into: &writer)
        case .retryOutcomes: return retries.encodeOutcomes(from: &cursor, into: &writer)
        case .idempotencyTable: return idempotencyTable.encode(from: &cursor, into: &writer)
        case .keyEvents: return history.encodeKeyEvents(from: &cursor, into: &writer, keys)
        case .sessionLogs: return sessionLogs.encode(from: &cursor, into: &writer, format: diskFormat)
        case .sessionStages:
            return sessionStages.logs(with: sessionLogs.archive).encode(
                from: &cursor, into: &writer, format: diskFormat)
        case .heapTags: return heapTags.encode(from: &cursor, into: &writer)
        case .resourceChanges:
            return history.encodeResourceChanges(from: &cursor, into: &writer)
        case .mcpSessions: return mcpSessions.encode(from: &cursor, into: &writer)
        case .tokens: return tokens.encode(from: &cursor, into: &writer)
        case .leases: return leases.encode(from: &cursor, into: &writer)
        case .keyTicks: return leases.keyClock.encodeTicks(from: &cursor, into: &writer)
        case .keyRenewals: return leases.keyClock.encodeRenewals(from: &cursor, into: &writer)
        case .heapContents: return contents.encode(from: &cursor, into: &writer)
        case .keyLives: return !history.revisions.isCounting || keys.encodeLives(from: &cursor, into: &writer)
        case .keyRevisions: return history.revisions.encode(from: &cursor, into: &writer)
        case .alarms:
            alarms.encode(into: &writer)
            return true
        case .backups:
            backups.encode(into: &writer)
            return true
        case .purges:
            purges.encode(into: &writer)
            return true
        case .changeOrder:
            changeOrder.encode(into: &writer)
            return true
        case .removedDisks:
            removedDisks.encode(into: &writer)
            return true
        case .settings:
            settings.encode(into: &writer)
            return true
        case .diskFormat:
            diskFormat.encode(into: &writer)
            return true
        }
    }

    /// About how many bytes of memory the state takes. Values that keys and history share count twice.
    public var approximateBytes: Int { Part.allCases.reduce(0) { $0 + byteCount(of: $1) } }

    /// The part of it that `--max-state-size` limits: the data of clients. The others have limits of their own.
    @inline(__always)
    public var contentBytes: Int {
        keys.bytes + sessionLogs.bytes + sessionStages.logs.bytes + heapTags.bytes + contents.bytes + leases.bytes
    }

    /// The numbers of items of all parts, in their order.
    var itemCounts: [Int] { Part.allCases.flatMap(itemCounts) }

    /// The hash of the whole state. It equals the one of the same state read from a snapshot.
    /// - Complexity: O(members + forwarding nodes).
    public var hash: StateHash {
        var writer = ByteWriter(reserving: 1024)
        encodeHead(into: &writer)
        for attributes in members.attributes { attributes.encode(into: &writer) }
        var head = ElementHasher(.head)
        head.add(writer.bytes)
        return Part.allCases.reduce(head.finish()) { $0 + hash(of: $1) }
    }
}
