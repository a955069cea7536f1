import Bytes

// The changes of keys in a snapshot. An item, ascending by position: revision, number, kind 1 (0: delete, 1: put, 2: put of the value that
// the key still has, 3: expire), key (length, bytes), value (length, bytes) only for 1.
extension ChangeHistory {
    private enum ItemKind {
        static let delete: UInt8 = 0
        static let put: UInt8 = 1
        static let putOfPresentValue: UInt8 = 2
        static let expire: UInt8 = 3
    }

    func encodeKeyEvents(
        from cursor: inout SnapshotCursor, into writer: inout ByteWriter, _ store: KeyValueStore
    ) -> Bool {
        cursor.write(keys, to: &writer) { event, writer in
            writer.append(event.position)
            switch event.kind {
            case .delete, .expire:
                writer.append(event.kind == .expire ? ItemKind.expire : ItemKind.delete)
                writer.appendLengthPrefixed(event.key)
            case .put(let value)
            where store.get(event.key) == Versioned(value: value, revision: event.position.revision):
                writer.append(ItemKind.putOfPresentValue)
                writer.appendLengthPrefixed(event.key)
            case .put(let value):
                writer.append(ItemKind.put)
                writer.appendLengthPrefixed(event.key)
                writer.appendLengthPrefixed(value)
            }
        }
    }

    /// - Parameter end: the last index applied.
    mutating func restoreKeyEvent(
        from reader: inout ByteReader, _ store: KeyValueStore, end: UInt64
    ) throws(ByteReader.Failure) {
        let position = try reader.readPosition(following: keys, end: end)
        let kind = try reader.readUInt8()
        let key = try reader.readStoredKey()
        let event: Event
        switch kind {
        case ItemKind.delete: event = Event(position: position, key: key, kind: .delete)
        case ItemKind.expire: event = Event(position: position, key: key, kind: .expire)
        case ItemKind.put:
            let value = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
            event = Event(position: position, key: key, kind: .put(value: value))
        case ItemKind.putOfPresentValue:
            guard let present = store.get(key), present.revision == position.revision else {
                throw .malformed("the value that change \(position) wrote is not there")
            }
            event = Event(position: position, key: key, kind: .put(value: present.value))
        default: throw .malformed("change \(position) is of the unknown kind \(kind)")
        }
        keys.append(position, key: key, value: event.value, hash: event.hash, isExpiry: event.kind == .expire)
    }
}
