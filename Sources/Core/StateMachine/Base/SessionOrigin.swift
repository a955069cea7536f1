import Bytes

/// The place in another log where a fork began.
public struct SessionOrigin: Sendable, Equatable, ByteEncodable {
    /// The other log's name. It may be gone, or another one by now.
    public let session: [UInt8]
    /// The index of the last entry that came from it.
    public let last: UInt64

    init(session: [UInt8], last: UInt64) {
        self.session = session
        self.last = last
    }

    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(session)
        writer.appendVarint(last)
    }

    /// - Parameter end: the next index of the fork.
    init(reading reader: inout ByteReader, end: UInt64) throws(ByteReader.Failure) {
        session = try reader.readName()
        last = try reader.readVarint()
        guard last < end else { throw .malformed("a session log was forked at \(last), and ends at \(end)") }
    }
}
