import DataFiles
import Raft
import StateMachine

/// The contents of heaps that the applied commands lead to, with all their past.
struct ContentsModel {
    /// The contents of a heap from an index on; `nil` for no contents.
    typealias Version = (index: LogIndex, chunks: [Chunk]?)

    /// By heap, the oldest first.
    private(set) var versions: [[UInt8]: [Version]] = [:]
    private(set) var sweep: UInt64 = 0
    private(set) var configuration = Configuration.none
    /// The copies on voters that each chunk of a heap is owed: the majority of its put, or a smaller one since.
    private(set) var owed: [Chunk.ID: Int] = [:]
    /// The index of the last entry that has changed any of this.
    private(set) var lastChange: LogIndex = 0
    private(set) var refusedPuts = 0

    var heaps: [[UInt8]] { versions.keys.sorted { $0.lexicographicallyPrecedes($1) } }

    func chunks(of heap: [UInt8], at index: LogIndex = .max) -> [Chunk]? {
        versions[heap]?.last { $0.index <= index }?.chunks
    }

    mutating func configure(_ next: Configuration, index: LogIndex) {
        (configuration, lastChange) = (next, index)
        owed = owed.mapValues { min($0, next.quorum) }
    }

    /// No client of a simulation gives conditions.
    mutating func perform(_ command: ContentsCommand, index: LogIndex) {
        lastChange = index
        switch command {
        case .put(let heap, let manifest, _, let promise):
            let holding = configuration.voters.count { voter in promise.holders.contains { $0 == voter.instance } }
            guard 2 * holding > configuration.voters.count, sweep < promise.sweep + 2 else { return refusedPuts += 1 }
            for chunk in manifest.chunks { owed[chunk.id] = configuration.quorum }
            versions[heap, default: []].append((index, manifest.chunks))
        case .compose(let heap, let parts, _, let maxSize):
            let lists = parts.compactMap { chunks(of: $0) }
            guard lists.count == parts.count, lists.joined().reduce(0, { $0 + $1.size }) <= maxSize else { return }
            versions[heap, default: []].append((index, Array(lists.joined())))
        case .delete(let heap, _): versions[heap, default: []].append((index, nil))
        case .sweep(let last): sweep = max(sweep, last + 1)
        // Simulation+Archive.swift checks the packs.
        case .archive: break
        }
        let named = Set(versions.values.flatMap { $0.last?.chunks ?? [] }.map(\.id))
        owed = owed.filter { named.contains($0.key) }
    }
}
