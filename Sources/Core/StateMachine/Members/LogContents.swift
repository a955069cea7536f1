import Bytes
import Raft

// What the log may have: `FormatFile.LogContents`, as the state knows it since the last ``Operation/upgrade(to:)``. An item of a snapshot is its number (u8).
extension FormatFile.LogContents {
    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let number = try reader.readUInt8()
        guard let contents = FormatFile.LogContents(rawValue: UInt64(number)) else {
            throw .unknown("the log may have contents of the unknown kind \(number)")
        }
        self = contents
    }

    /// Zero as long as nothing was upgraded, as in earlier releases.
    var hash: StateHash {
        guard self > .first else { return .zero }
        var hasher = ElementHasher(.logContents)
        hasher.add(rawValue)
        return hasher.finish()
    }

    func encode(into writer: inout ByteWriter) {
        if self > .first { writer.append(UInt8(rawValue)) }
    }
}
