import Bytes
public import DataFiles
import Raft

/// The contents of a heap, and the index of the entry that wrote them.
public struct StoredContents: Sendable, Equatable {
    public let manifest: Manifest
    public let revision: UInt64
}

/// The manifests of all heaps that have contents, and the count of sweeps (docs/internals/heaps.md#garbage-collection).
public struct HeapContents: Sendable {
    /// The chunks that an entry has put into a heap, and those that the heap had before.
    public struct Change: Sendable {
        public let revision: UInt64
        public let added: [Chunk]
        public let dropped: [Chunk]
    }

    /// The bytes that a heap takes beside its name and its manifest.
    private static let overhead = 192

    /// Includes the packs of archived entries, which sort last.
    public private(set) var heaps = OrderedMap<StoredContents>()
    public private(set) var packCount: Int = 0
    /// The number of the last sweep; 0 before the first.
    public private(set) var sweep: UInt64 = 0
    /// For the books of this node's folder. No part of the state.
    public private(set) var latest: Change?
    /// About how many bytes they take: a sum over what is there.
    private(set) var bytes = 0
    private var heapsHash = StateHash.zero

    /// All heaps, ascending by name.
    /// - Complexity: O(heaps).
    public var all: [(heap: [UInt8], stored: StoredContents)] {
        var all: [(heap: [UInt8], stored: StoredContents)] = []
        heaps.forEach { heap, stored in
            all.append((heap, stored))
            return true
        }
        return all
    }

    /// Carries out a change.
    /// - Parameter configuration: the members at this entry.
    /// - Complexity: O(chunks of the heap).
    mutating func perform(
        _ command: ContentsCommand, revision: UInt64, in configuration: Configuration, history: inout ChangeHistory
    ) -> ContentsOutcome {
        switch command {
        case .put(let heap, let manifest, let condition, let promise):
            if let refusal = refusal(of: condition, for: heap) { return refusal }
            guard isKept(promise, in: configuration) else { return .notHeld(sweep: sweep) }
            return write(heap, manifest, revision: revision, history: &history)
        case .compose(let heap, let names, let condition, let maxSize):
            if let refusal = refusal(of: condition, for: heap) { return refusal }
            if let place = names.firstIndex(where: { heaps.get($0) == nil }) {
                return .partMissing(place: UInt64(place))
            }
            let parts = names.compactMap { heaps.get($0)?.manifest }
            let (size, count) = (parts.reduce(0) { $0 + $1.size }, parts.reduce(0) { $0 + $1.chunks.count })
            guard size <= maxSize, count <= Manifest.maximumChunks else {
                return .tooLarge(size: size, chunks: UInt64(count))
            }
            let joined = parts.count == 1 ? parts[0] : Manifest(chunks: parts.flatMap(\.chunks), type: parts[0].type)
            return write(heap, joined, revision: revision, history: &history)
        case .delete(let heap, let condition):
            if let refusal = refusal(of: condition, for: heap) { return refusal }
            guard let previous = replace(heap, by: nil) else { return .deleted(revision: revision, existed: false) }
            latest = Change(revision: revision, added: [], dropped: previous.manifest.chunks)
            history.append(Resource(.heap, heap), .updated, .contents(size: nil), revision: revision)
            return .deleted(revision: revision, existed: true)
        case .sweep(let last):
            if last == sweep { sweep += 1 }
            return .swept
        case .archive(_, let promise):
            return isKept(promise, in: configuration) ? .archived(rejectedBlocks: 0) : .notHeld(sweep: sweep)
        }
    }

    /// The bytes that a command would add to the state now, at most.
    public func growth(by command: ContentsCommand) -> Int {
        switch command {
        case .put(_, let manifest, _, _): manifest.byteCount
        case .compose(_, let parts, _, _): parts.reduce(0) { $0 + (heaps.get($1)?.manifest.byteCount ?? 0) }
        case .delete, .sweep, .archive: 0
        }
    }

    /// True if a majority of today's voters has promised, and no sweep since has let them off.
    private func isKept(_ promise: ContentsCommand.Promise, in configuration: Configuration) -> Bool {
        let isYoung = promise.sweep <= sweep && sweep - promise.sweep <= 1
        return isYoung && Set(promise.holders).count(where: configuration.isVoter) >= configuration.quorum
    }

    private func refusal(of condition: Condition, for heap: [UInt8]) -> ContentsOutcome? {
        let current = heaps.get(heap)?.revision
        return condition.holds(for: current) ? nil : .conditionFailed(current: current)
    }

    private mutating func write(
        _ heap: [UInt8], _ manifest: Manifest, revision: UInt64, history: inout ChangeHistory
    ) -> ContentsOutcome {
        let previous = replace(heap, by: StoredContents(manifest: manifest, revision: revision))
        latest = Change(revision: revision, added: manifest.chunks, dropped: previous?.manifest.chunks ?? [])
        history.append(Resource(.heap, heap), .updated, .contents(size: manifest.size), revision: revision)
        return .written(revision: revision, created: previous == nil, size: manifest.size, digest: manifest.digest)
    }

    /// - Returns: what the heap had before.
    @discardableResult
    private mutating func replace(_ heap: [UInt8], by contents: StoredContents?) -> StoredContents? {
        let previous = if let contents { heaps.put(heap, contents) } else { heaps.remove(heap) }
        if Self.isPack(heap) { packCount += (contents == nil ? 0 : 1) - (previous == nil ? 0 : 1) }
        if let previous {
            bytes -= HeapContents.overhead + heap.count + previous.manifest.byteCount
            heapsHash -= HeapContents.hash(heap, previous)
        }
        if let contents {
            bytes += HeapContents.overhead + heap.count + contents.manifest.byteCount
            heapsHash += HeapContents.hash(heap, contents)
        }
        return previous
    }

    /// Zero as long as there never were contents.
    var hash: StateHash {
        guard sweep > 0 else { return heapsHash }
        var hasher = ElementHasher(.sweep)
        hasher.add(sweep)
        return heapsHash + hasher.finish()
    }

    private static func hash(_ heap: [UInt8], _ contents: StoredContents) -> StateHash {
        var writer = ByteWriter()
        encode(heap, contents, into: &writer)
        var hasher = ElementHasher(.contents)
        hasher.add(writer.bytes)
        return hasher.finish()
    }
}

// MARK: Packs

// A pack is a hidden heap of one chunk, so it is repaired, scrubbed, swept and backed up like the others. Its name is
// 0xFF, which does not occur in UTF-8, and its digest.
extension HeapContents {
    private static let packPrefix: [UInt8] = [0xFF]

    public static func isPack(_ name: [UInt8]) -> Bool { name.starts(with: packPrefix) }

    /// The number of heaps that clients can see.
    public var heapCount: Int { heaps.count - packCount }

    public func hasPack(_ id: Chunk.ID) -> Bool { heaps.get(Self.packPrefix + id.bytes) != nil }

    public func pack(_ id: Chunk.ID) -> Chunk? { heaps.get(Self.packPrefix + id.bytes)?.manifest.chunks.first }

    /// In the order of their names.
    public func packs(after last: Chunk.ID? = nil, limit: Int = .max) -> [Chunk] {
        var packs: [Chunk] = []
        heaps.forEach(from: Self.packPrefix + (last.map { $0.bytes + [0] } ?? [])) { _, stored in
            packs += stored.manifest.chunks
            return packs.count < limit
        }
        return packs
    }

    mutating func changePacks(adding added: [Chunk], removing removed: [Chunk.ID], revision: UInt64) {
        var previous = removed.compactMap { replace(Self.packPrefix + $0.bytes, by: nil) }
        previous += added.compactMap {
            replace(
                Self.packPrefix + $0.id.bytes, by: StoredContents(manifest: Manifest(chunks: [$0]), revision: revision))
        }
        latest = Change(revision: revision, added: added, dropped: previous.flatMap(\.manifest.chunks))
    }
}

// MARK: In a snapshot

// An item: u8 1, name (length, bytes), revision u64, manifest; they ascend by name. The last item, after the first sweep: u8 2, its number u64.
extension HeapContents {
    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        guard cursor.write(heaps, to: &writer, HeapContents.encode) else { return false }
        if sweep > 0 { writer.append(kind: 2, sweep) }
        return true
    }

    private static func encode(_ heap: [UInt8], _ contents: StoredContents, into writer: inout ByteWriter) {
        writer.append(kind: 1, heap, contents.revision, contents.manifest)
    }

    /// - Parameter end: the last index applied.
    mutating func restore(from reader: inout ByteReader, end: LogIndex) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1 where sweep == 0:
            let heap = try reader.readLengthPrefixedBytes(maxCount: Name.maximumCount)
            let (revision, manifest) = (try reader.readUInt64(), try Manifest(reading: &reader))
            guard
                Self.isPack(heap)
                    ? manifest.chunks.map({ Self.packPrefix + $0.id.bytes }) == [heap]
                    : !heap.isEmpty && UTF8Text.isValid(heap)
            else { throw .malformed("a heap with contents has an invalid name") }
            guard !heaps.hasEntry(from: heap), revision >= 1, revision <= end else {
                throw .malformed("the heaps with contents do not ascend, or one was written after \(end)")
            }
            replace(heap, by: StoredContents(manifest: manifest, revision: revision))
        case 2 where sweep == 0:
            sweep = try reader.readUInt64()
            guard sweep >= 1, sweep <= end else { throw .malformed("\(sweep) sweeps in \(end) entries") }
        default: throw .malformed("an item of kind \(kind) is out of place among the contents of heaps")
        }
    }
}
