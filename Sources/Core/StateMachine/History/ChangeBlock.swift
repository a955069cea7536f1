import Bytes

/// A change of a key, with the entry that it replaced.
struct KeyChange: Sendable {
    let revision: Int64
    var key: [UInt8]
    /// `nil` for a creation, and for a delete.
    var before, after: KeyEntry?
}

/// Consecutive changes of a ``ChangeLog``. A change needs no allocation of its own: it shares its key and values with
/// the store and with other changes, and its other numbers are varints.
struct ChangeBlock: Sendable {
    /// The distances back to two earlier versions of a key; 0 for none. `skip` leads to the version whose number lacks
    /// the lowest set bit, so that a search among n versions takes O(log² n) steps.
    struct Links: Sendable {
        var previous: UInt32 = 0
        var skip: UInt32 = 0
    }

    struct Record: Sendable {
        let revision: Int64
        fileprivate(set) var key: [UInt8]
        /// `nil` for a creation, and for a delete.
        fileprivate(set) var oldValue, newValue: [UInt8]?
        let links: Links
        /// Of the changes before this one.
        let totals: ChangeLog.Totals
        /// The offsets in `numbers` of the old and the new version.
        fileprivate let oldStart, newStart: UInt16
    }

    /// Small, since the first write after a copy of the state copies the last block. A change has at most 102 bytes of
    /// numbers, so their offsets fit 16 bits.
    static let capacity: Int = 256

    private(set) var records: [Record] = []
    /// For each version: the index of its entry as a varint, a flag, and its ``KeyLife`` if it has one.
    private var numbers = ByteWriter(reserving: 32 * capacity)

    init() { records.reserveCapacity(Self.capacity) }

    mutating func append(_ change: KeyChange, links: Links, totals: ChangeLog.Totals) {
        invariant(records.count < Self.capacity, "a change is appended to a full block")
        let oldStart = appendNumbers(of: change.before)
        let newStart = appendNumbers(of: change.after)
        records.append(
            Record(
                revision: change.revision, key: change.key, oldValue: change.before?.versioned.value,
                newValue: change.after?.versioned.value, links: links, totals: totals, oldStart: oldStart,
                newStart: newStart))
        // Frees the unused capacity.
        if records.count == Self.capacity { numbers.bytes = [] + numbers.bytes }
    }

    /// Releases the key and the values of a dropped change.
    mutating func clear(at offset: Int) {
        records[offset].key = []
        records[offset].oldValue = nil
        records[offset].newValue = nil
    }

    func oldEntry(at offset: Int) -> KeyEntry? { entry(records[offset].oldValue, from: records[offset].oldStart) }

    func newEntry(at offset: Int) -> KeyEntry? { entry(records[offset].newValue, from: records[offset].newStart) }

    private mutating func appendNumbers(of entry: KeyEntry?) -> UInt16 {
        let start = UInt16(numbers.count)
        guard let entry else { return start }
        numbers.appendVarint(entry.versioned.revision)
        numbers.append(flag: entry.life != nil)
        entry.life?.encode(into: &numbers)
        return start
    }

    private func entry(_ value: [UInt8]?, from start: UInt16) -> KeyEntry? {
        guard let value else { return nil }
        var reader = ByteReader(numbers.bytes[Int(start)...])
        do {
            let versioned = Versioned(value: value, revision: try reader.readVarint())
            return KeyEntry(
                past: versioned, life: try reader.readFlag() ? KeyLife.read(from: &reader, limit: .max) : nil)
        } catch {
            invariantFailure("the numbers of a change are corrupt: \(error)")
        }
    }
}
