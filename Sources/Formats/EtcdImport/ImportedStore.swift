import Bytes
public import StateMachine

/// The limits and choices of an import. Sizes are in bytes.
public struct ImportSettings: Sendable {
    public var maximumHistorySize: Int = 256 << 20
    /// The largest key and value together.
    public var maximumPairSize: Int = .max
    public var maximumStateSize: Int = .max
    /// Added to the store's revision. If it is positive, all earlier revisions are compacted.
    public var revisionBump: Int64 = 0
    public var requiresTokens: Bool = false

    public init() {}
}

/// An etcd database, converted to a state of raftd.
public struct ImportedStore {
    public let state: StateMachine
    public let leaseCount: Int
    /// The keys whose lease does not exist, ascending. As in etcd, they keep the id and do not expire.
    public let orphanedKeys: [[UInt8]]
    /// True if the budget cut history that etcd still had.
    public let isHistoryCut: Bool

    /// - Throws: ``ImportFailure``, and the errors of reading the file.
    /// - Complexity: one pass over the file; memory for the keys and the history that is kept.
    public init(_ database: EtcdDatabase, settings: ImportSettings) throws {
        let isBumped: Bool = settings.revisionBump > 0
        var replay: KeyReplay = try KeyReplay(database, budget: isBumped ? 0 : settings.maximumHistorySize)
        let leases: [(id: Int64, seconds: Int64)] = try database.leases()
        var entries: [(key: [UInt8], value: ImportedEntry)] = replay.entries.sorted {
            KeyOrder.precedes($0.key, $1.key)
        }
        let obstacles: [ImportObstacle] = Self.obstacles(entries, leases, &replay, settings)
        guard obstacles.isEmpty else { throw ImportFailure.obstacles(obstacles) }
        let ids: Set<Int64> = Set(leases.map(\.id))
        orphanedKeys = entries.filter { $0.value.lease != 0 && !ids.contains($0.value.lease) }.map(\.key)
        leaseCount = leases.count
        isHistoryCut = !isBumped && replay.floor > database.compacted + 1

        // Each value is freed as soon as the state has its copy.
        replay.entries = [:]
        entries.reverse()
        let revision: Int64 = replay.revision + settings.revisionBump
        do throws(ByteReader.Failure) {
            var builder: ImportedState = try ImportedState(
                revision: revision, floor: isBumped ? revision + 1 : replay.floor,
                compacted: isBumped ? revision : database.compacted)
            while let (key, entry) = entries.popLast() { try builder.add(key, entry) }
            while let change = replay.changes.popFirst() {
                try builder.addChange(to: change.key, at: change.revision, replacing: change.before)
            }
            for lease in leases { try builder.addLease(id: lease.id, seconds: lease.seconds) }
            if settings.requiresTokens { try builder.requireTokens() }
            state = try builder.finish()
        } catch {
            invariantFailure("validated data was rejected by the state: \(error)")
        }
        guard state.contentBytes <= settings.maximumStateSize else {
            throw ImportFailure.obstacles([.largeState(size: state.contentBytes)])
        }
    }

    private static func obstacles(
        _ entries: [(key: [UInt8], value: ImportedEntry)], _ leases: [(id: Int64, seconds: Int64)],
        _ replay: inout KeyReplay, _ settings: ImportSettings
    ) -> [ImportObstacle] {
        var obstacles: [ImportObstacle] = []
        var keyCounts: [Int64: Int] = [:]
        for (key, entry) in entries {
            if key.count > ImportedState.maximumKeyCount { obstacles.append(.longKey(key, revision: nil)) }
            let size: Int = key.count + entry.value.count
            if size > settings.maximumPairSize { obstacles.append(.largeValue(key: key, size: size)) }
            if entry.lease != 0 { keyCounts[entry.lease, default: 0] += 1 }
        }
        var named: Set<[UInt8]> = []
        for change in replay.changes.reversed() where change.key.count > ImportedState.maximumKeyCount {
            guard replay.entries[change.key] == nil, named.insert(change.key).inserted else { continue }
            obstacles.append(.longKey(change.key, revision: change.revision))
        }
        for (id, seconds) in leases {
            if !EtcdLease.seconds.contains(seconds) { obstacles.append(.leaseTTL(id: id, seconds: seconds)) }
            if let count = keyCounts[id], count > EtcdLease.maximumKeys {
                obstacles.append(.crowdedLease(id: id, keyCount: count))
            }
        }
        return obstacles
    }
}
