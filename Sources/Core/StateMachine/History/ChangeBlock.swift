import Bytes

/// A change of a key, with the entry that it replaced.
struct KeyChange: Sendable {
    let revision: Int64
    var key: [UInt8]
    /// `nil` for a creation, and for a delete.
    var before, after: KeyEntry?
}

/// Consecutive changes of a ``ChangeLog``, as bytes. A change has no allocation of its own, and shares its key.
///
/// It stores only the entry that it replaced. The one that it wrote is in the key's next change, or in the store.
struct ChangeBlock: Sendable {
    /// The distances to other changes of the same key; 0 for none. `skip` leads back to the version whose number lacks
    /// the lowest set bit, so that a search among n versions takes O(log² n) steps.
    struct Links: Sendable {
        var previous: UInt32 = 0
        var skip: UInt32 = 0
        var next: UInt32 = 0
    }

    /// A replaced entry, without a copy of its bytes.
    struct Replaced {
        let index: UInt64
        /// An encoded ``KeyLife``; empty if it has none.
        let life: ArraySlice<UInt8>
        let value: ArraySlice<UInt8>
    }

    private final class Marker: Sendable {}

    private enum Flag {
        static let isDelete: UInt8 = 1
        /// The item ends with the replaced value's index in `values` as one byte, or with that value itself.
        static let sharesValue: UInt8 = 2
        static let hasValue: UInt8 = 4
    }

    /// With 256, packed items fit fewer gaps of the heap. With 32, the headers of the arrays take more than that saves.
    static let capacity: Int = 64
    /// The largest value that ``pack()`` copies, in bytes. An array of its own takes about 50 more.
    static let packedValueSize: Int = 512

    private let firstRevision: Int64
    private(set) var keys: [[UInt8]] = []
    var links: [Links] = []
    /// An item for each change: flags, and the revision less `firstRevision` as a varint. For a replaced entry follow
    /// its index as a varint, its life behind a length, and its value as the flags say.
    private var items: ByteWriter = ByteWriter()
    /// The offset of each item. All items together take less than 40 KB.
    private var starts: [UInt16] = []
    private var values: [[UInt8]] = []
    /// Shared with each copy of this block.
    private var copies: Marker = Marker()

    init(firstRevision: Int64) { self.firstRevision = firstRevision }

    /// - Precondition: revisions do not descend.
    mutating func append(_ change: borrowing KeyChange, links new: Links) {
        invariant(keys.count < Self.capacity, "a change is appended to a full block")
        if keys.isEmpty {
            keys.reserveCapacity(Self.capacity)
            links.reserveCapacity(Self.capacity)
            starts.reserveCapacity(Self.capacity)
        }
        keys.append(change.key)
        links.append(new)
        starts.append(UInt16(items.count))
        items.append((change.after == nil ? Flag.isDelete : 0) | (change.before == nil ? 0 : Flag.sharesValue))
        items.appendVarint(UInt64(change.revision - firstRevision))
        if let before = change.before {
            items.appendVarint(before.versioned.revision)
            let length: Int = items.count
            items.append(0 as UInt8)
            before.life?.encode(into: &items)
            items.bytes[length] = UInt8(items.count - length - 1)
            items.append(UInt8(values.count))
            values.append(before.versioned.value)
        }
    }

    /// Copies the small values into the items, and frees unused capacity.
    /// - Returns: false while a copy of the state, such as a snapshot, has the block, and so keeps the values in memory.
    mutating func pack() -> Bool {
        guard isKnownUniquelyReferenced(&copies) else { return false }
        rewrite(from: 0) { $0.count <= Self.packedValueSize }
        return true
    }

    /// Releases the keys and values of the changes before an offset, which must not be read again.
    mutating func clear(before offset: Int) {
        for dropped in 0..<offset { keys[dropped] = [] }
        rewrite(from: offset) { _ in false }
    }

    private mutating func rewrite(from first: Int, copying isCopied: ([UInt8]) -> Bool) {
        let old: ChangeBlock = self
        (items, values) = (ByteWriter(), [])
        items.bytes.reserveCapacity(old.values.reduce(old.items.count) { $0 + (isCopied($1) ? $1.count : 0) })
        for offset in starts.indices {
            starts[offset] = UInt16(items.count)
            guard offset >= first else { continue }
            let item: ArraySlice<UInt8> = old.item(at: offset)
            items.append(bytes: item)
            guard (item.first ?? 0) & Flag.sharesValue != 0 else { continue }
            let value: [UInt8] = old.values[Int(items.bytes.removeLast())]
            if isCopied(value) {
                items.bytes[Int(starts[offset])] ^= Flag.sharesValue | Flag.hasValue
                items.append(bytes: value)
            } else {
                items.append(UInt8(values.count))
                values.append(value)
            }
        }
    }

    // MARK: Reading

    func isDelete(at offset: Int) -> Bool { items.bytes[Int(starts[offset])] & Flag.isDelete != 0 }

    func revision(at offset: Int) -> Int64 {
        var reader: ByteReader = ByteReader(items.bytes[(Int(starts[offset]) + 1)...])
        return firstRevision + Int64(Self.intact { () throws(ByteReader.Failure) in try reader.readVarint() })
    }

    /// `nil` for a creation.
    func replaced(at offset: Int) -> Replaced? {
        var reader: ByteReader = ByteReader(item(at: offset))
        return Self.intact { () throws(ByteReader.Failure) in
            let flags: UInt8 = try reader.readUInt8()
            guard flags & (Flag.sharesValue | Flag.hasValue) != 0 else { return nil }
            // discarded: it is the revision
            _ = try reader.readVarint()
            return Replaced(
                index: try reader.readVarint(), life: try reader.readLengthPrefixedSlice(maxCount: .max),
                value: flags & Flag.hasValue != 0
                    ? try reader.readSlice(reader.remaining) : values[Int(try reader.readUInt8())][...])
        }
    }

    /// The same as an entry. Only a packed value is copied.
    func oldEntry(at offset: Int) -> KeyEntry? {
        guard let replaced = replaced(at: offset) else { return nil }
        var reader: ByteReader = ByteReader(replaced.life)
        return KeyEntry(
            past: Versioned(value: Array(replaced.value), revision: replaced.index),
            life: reader.isAtEnd
                ? nil : Self.intact { () throws(ByteReader.Failure) in try KeyLife.read(from: &reader, limit: .max) })
    }

    private func item(at offset: Int) -> ArraySlice<UInt8> {
        items.bytes[Int(starts[offset])..<(offset + 1 < starts.count ? Int(starts[offset + 1]) : items.count)]
    }

    @inline(__always)
    private static func intact<Value>(_ read: () throws(ByteReader.Failure) -> Value) -> Value {
        do { return try read() } catch { invariantFailure("a change in memory is corrupt: \(error)") }
    }
}
