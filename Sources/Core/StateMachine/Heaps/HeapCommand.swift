import Bytes

/// A change of the tags of one heap.
public struct HeapCommand: Sendable, Equatable {
    public enum Action: Sendable, Equatable {
        /// Replaces all tags by these: ascending by key, each key once.
        case replace([HeapTag])
        /// Sets or removes these tags, and leaves all others: ascending by key, each key once.
        case merge([TagChange])
        /// Removes all tags.
        case clear
    }

    /// A ``Name``.
    public let heap: [UInt8]
    public let action: Action

    public init(_ heap: [UInt8], _ action: Action) {
        self.heap = heap
        self.action = action
    }

    /// True if the command may increase the size of the state.
    public var mayGrowState: Bool {
        switch action {
        case .replace(let tags): !tags.isEmpty
        case .merge(let changes): changes.contains { $0.value != nil }
        case .clear: false
        }
    }

    /// The approximate size in memory, in bytes.
    public var byteCount: Int {
        switch action {
        case .replace(let tags): tags.reduce(heap.count) { $0 + $1.byteCount }
        case .merge(let changes): changes.reduce(heap.count) { $0 + $1.byteCount }
        case .clear: heap.count
        }
    }
}

extension HeapCommand {
    /// The most bytes that it adds to the tags in its outcome.
    var extraOutcomeBytes: Int {
        switch action {
        case .replace(let tags): HeapOutcome.byteCount(of: tags)
        case .merge(let changes): HeapOutcome.byteCount(of: changes.map { HeapTag(key: $0.key, value: $0.value ?? []) })
        case .clear: 0
        }
    }
}

/// The outcome of a change of a heap's tags.
public enum HeapOutcome: Sendable, Equatable {
    /// Done: the heap now has these tags, ascending by key.
    case tags([HeapTag], revision: UInt64)
    /// All tags were removed; `deleted` is `false` if there were none.
    case cleared(revision: UInt64, deleted: Bool)
    /// Nothing changed: the heap would have more than ``HeapTag/maximumCount`` tags, or ``HeapTag/maximumBytes``.
    case tooMany

    /// The bytes that it takes beside the space of a plain outcome.
    var extraByteCount: Int {
        if case .tags(let tags, _) = self { HeapOutcome.byteCount(of: tags) } else { 0 }
    }

    static func byteCount(of tags: [HeapTag]) -> Int { tags.reduce(0) { $0 + $1.byteCount + 80 } }
}

// The bytes of a change of a heap's tags, and of what became of it. Integers are little-endian; a length or count is a varint.
//
//     heap         length, bytes
//     action       u8   1: replace, 2: merge, 3: clear
//       replace    tags
//       merge      n, n × change: key (length, bytes), u8 (0: take away), value (length, bytes) if it is 1
//     tags         n, n × tag: key (length, bytes), value (length, bytes); ascending by key
//
//     outcome      u8   1: tags, 2: cleared, 3: tooMany
//       tags       revision u64, tags
//       cleared    revision u64, deleted u8

extension HeapCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(heap)
        switch action {
        case .replace(let tags): writer.append(kind: 1, Counted(tags))
        case .merge(let changes): writer.append(kind: 2, Counted(changes))
        case .clear: writer.append(kind: 3)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let heap = try reader.readName()
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self.init(heap, .replace(try reader.readTags()))
        case 2:
            var changes: [TagChange] = []
            for _ in 0..<(try reader.readCount(minimumSize: 3)) {
                let change = try TagChange(reading: &reader)
                try reader.expectAscending(changes.last?.key, change.key)
                changes.append(change)
            }
            self.init(heap, .merge(changes))
        case 3: self.init(heap, .clear)
        default: throw .unknown("the change \(kind) of a heap's tags is unknown")
        }
    }
}

extension TagChange: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(key)
        writer.append(flag: value != nil)
        if let value { writer.appendLengthPrefixed(value) }
    }

    fileprivate init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let key = try reader.readLengthPrefixedBytes(maxCount: HeapTag.maximumKeyCount)
        let isSet = try reader.readFlag()
        let value = isSet ? try reader.readLengthPrefixedBytes(maxCount: HeapTag.maximumValueCount) : nil
        if let refusal = HeapTag.refusal(key: key, value: value) { throw .malformed(refusal) }
        self.init(key: key, value: value)
    }
}

extension HeapTag: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(key)
        writer.appendLengthPrefixed(value)
    }
}

extension ByteReader {
    /// Reads tags behind their count: ascending by key, and within the limits of one heap.
    mutating func readTags() throws(Failure) -> [HeapTag] {
        var tags: [HeapTag] = []
        for _ in 0..<(try readCount(minimumSize: 2)) {
            let key = try readLengthPrefixedBytes(maxCount: HeapTag.maximumKeyCount)
            let value = try readLengthPrefixedBytes(maxCount: HeapTag.maximumValueCount)
            if let refusal = HeapTag.refusal(key: key, value: value) { throw .malformed(refusal) }
            try expectAscending(tags.last?.key, key)
            tags.append(HeapTag(key: key, value: value))
        }
        guard TagSet(tags).isWithinLimits else { throw .malformed("more tags than a heap may have") }
        return tags
    }

    fileprivate func expectAscending(_ previous: [UInt8]?, _ key: [UInt8]) throws(Failure) {
        guard previous.map({ KeyOrder.precedes($0, key) }) ?? true else {
            throw .malformed("the keys of tags do not ascend")
        }
    }
}

extension HeapOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .tags(let tags, let revision): writer.append(kind: 1, revision, Counted(tags))
        case .cleared(let revision, let deleted): writer.append(kind: 2, revision, deleted)
        case .tooMany: writer.append(kind: 3)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1:
            let revision = try reader.readUInt64()
            self = .tags(try reader.readTags(), revision: revision)
        case 2: self = .cleared(revision: try reader.readUInt64(), deleted: try reader.readFlag())
        case 3: self = .tooMany
        default: throw .malformed("the outcome \(kind) of a heap's tags is unknown")
        }
    }
}
