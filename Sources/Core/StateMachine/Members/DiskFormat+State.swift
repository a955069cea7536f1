import Bytes
import Raft

// The format of a state, as its last ``Operation/upgrade(to:)`` has set it. An item of a snapshot is its number (u8).
extension DiskFormat {
    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let number = try reader.readUInt8()
        guard let contents = DiskFormat(rawValue: UInt64(number)) else {
            throw .unknown("the disk format \(number) is unknown")
        }
        self = contents
    }

    /// Zero before the first upgrade entry.
    var hash: StateHash {
        guard self > .v2 else { return .zero }
        var hasher = ElementHasher(.diskFormat)
        hasher.add(rawValue)
        return hasher.finish()
    }

    func encode(into writer: inout ByteWriter) {
        if self > .v2 { writer.append(UInt8(rawValue)) }
    }
}
