import Bytes

/// The tags of all heaps, and the index that finds heaps by them. Every change is told to the history.
///
/// A heap without tags is not kept.
struct HeapTags: Sendable {
    /// The bytes that a heap takes beside its name, and each tag beside its texts, its place in the index included.
    static let heapOverhead = 160
    static let tagOverhead = 192

    private(set) var heaps = OrderedMap<TagSet>()
    /// One key for each tag of each heap: ``TagIndex/key(_:heap:)``. Follows from `heaps`.
    private(set) var index = OrderedMap<Indexed>()
    /// About how many bytes they take: a sum over what is there.
    private(set) var bytes = 0
    /// The sum over the heaps.
    private(set) var hash = StateHash.zero

    /// There is nothing to be said of a place in the index but that it is there.
    struct Indexed: Sendable {}

    init() {}

    /// The index and the sums follow from the heaps.
    /// - Complexity: O(tags · log tags).
    init(_ heaps: OrderedMap<TagSet>) {
        self.heaps = heaps
        var keys: [[UInt8]] = []
        heaps.forEach { heap, tags in
            note(heap, tags)
            for tag in tags.tags { keys.append(TagIndex.key(tag, heap: heap)) }
            return true
        }
        keys.sort(by: KeyOrder.precedes)
        var loader = OrderedMap<Indexed>.Loader()
        for key in keys {
            let isNew = loader.append(key, Indexed())
            invariant(isNew, "a heap has a tag twice")
        }
        index = loader.finish()
    }

    /// The number of heaps that have tags.
    var count: Int { heaps.count }

    /// The tags of a heap; none for one that is not known.
    func tags(of heap: [UInt8]) -> TagSet { heaps.get(heap) ?? TagSet() }

    /// The tags of a heap after a change.
    private func tags(after command: HeapCommand) -> TagSet {
        var tags = tags(of: command.heap)
        switch command.action {
        case .replace(let new): tags = TagSet(new)
        case .merge(let changes): tags.apply(changes)
        case .clear: tags = TagSet()
        }
        return tags
    }

    /// Tells whether a change leaves the heap within its limits.
    func admits(_ command: HeapCommand) -> Bool { tags(after: command).isWithinLimits }

    /// Carries out a change of a heap's tags.
    mutating func perform(
        _ command: HeapCommand, revision: UInt64, history: inout ChangeHistory
    ) -> HeapOutcome {
        let previous = tags(of: command.heap)
        let tags = tags(after: command)
        guard tags.isWithinLimits else { return .tooMany }
        if tags != previous {
            put(command.heap, tags)
            let kind: ResourceChange.Kind = previous.isEmpty ? .created : tags.isEmpty ? .removed : .updated
            let detail = ChangeDetail.tags(hash: StateHash.heap(command.heap, tags).low)
            history.append(Resource(.heap, command.heap), kind, detail, revision: revision)
        }
        if case .clear = command.action { return .cleared(revision: revision, deleted: !previous.isEmpty) }
        return .tags(tags.tags, revision: revision)
    }

    /// The most that the outcome of a change takes beside a plain one, were it carried out now.
    func extraOutcomeBytes(of command: HeapCommand) -> Int {
        HeapOutcome.byteCount(of: tags(of: command.heap).tags) + command.extraOutcomeBytes
    }

    /// Gives a heap these tags and no others.
    /// - Complexity: O(tags · log n).
    mutating func put(_ heap: [UInt8], _ tags: TagSet) {
        let previous = (tags.isEmpty ? heaps.remove(heap) : heaps.put(heap, tags)) ?? TagSet()
        for tag in previous.tags where !tags.contains(tag) { index.remove(TagIndex.key(tag, heap: heap)) }
        for tag in tags.tags where !previous.contains(tag) { index.put(TagIndex.key(tag, heap: heap), Indexed()) }
        if !previous.isEmpty { forget(heap, previous) }
        if !tags.isEmpty { note(heap, tags) }
    }

    private mutating func note(_ heap: [UInt8], _ tags: TagSet) {
        bytes += HeapTags.byteCount(heap, tags)
        hash += .heap(heap, tags)
    }

    private mutating func forget(_ heap: [UInt8], _ tags: TagSet) {
        bytes -= HeapTags.byteCount(heap, tags)
        hash -= .heap(heap, tags)
    }

    /// About how many bytes a heap takes: its tags stand in the map and in the index, each with the name of the heap.
    private static func byteCount(_ heap: [UInt8], _ tags: TagSet) -> Int {
        heapOverhead + heap.count + 2 * tags.byteCount + tags.tags.count * (tagOverhead + heap.count)
    }
}

/// The keys of the index: heaps with the same tag lie side by side, in the order of their names.
enum TagIndex {
    /// The beginning of the keys of all heaps with a tag. It is not the beginning of another tag's: the lengths come first.
    static func prefix(_ tag: HeapTag) -> [UInt8] {
        var writer = ByteWriter(reserving: tag.byteCount + 4)
        writer.appendLengthPrefixed(tag.key)
        writer.appendLengthPrefixed(tag.value)
        return writer.bytes
    }

    static func key(_ tag: HeapTag, heap: [UInt8]) -> [UInt8] { prefix(tag) + heap }
}

// MARK: In a snapshot

// An item: name (length, bytes), tags as in HeapCommand.swift. They ascend by name.
extension HeapTags {
    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        cursor.write(heaps, to: &writer) { name, tags, writer in
            writer.appendLengthPrefixed(name)
            Counted(tags.tags).encode(into: &writer)
        }
    }

    /// Heaps as they come from a snapshot: the index is made when all are there.
    struct Loader: Sendable {
        private var heaps = OrderedMap<TagSet>.Loader()

        mutating func restore(from reader: inout ByteReader) throws(ByteReader.Failure) {
            let name = try reader.readName()
            let tags = TagSet(try reader.readTags())
            guard !tags.isEmpty, heaps.append(name, tags) else {
                throw .malformed("the heaps do not ascend, or one has no tags")
            }
        }

        /// All that was read; the loader is empty then.
        mutating func finish() -> HeapTags { HeapTags(heaps.finish()) }
    }
}

extension StateHash {
    /// The hash of a heap and all its tags.
    static func heap(_ name: [UInt8], _ tags: TagSet) -> StateHash {
        var hasher = ElementHasher(.heap)
        hasher.add(name)
        for tag in tags.tags {
            hasher.add(tag.key)
            hasher.add(tag.value)
        }
        return hasher.finish()
    }
}
