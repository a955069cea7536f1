import Bytes

/// The key of a stage: the name of its session log, a separator, and its id.
enum StageKey {
    /// It occurs in no name, since names are UTF-8.
    private static let separator: UInt8 = 0xFF

    static func make(_ session: [UInt8], _ id: [UInt8]) -> [UInt8] { session + [separator] + id }

    /// False for the name of a session log.
    static func isKey(_ name: [UInt8]) -> Bool { name.contains(separator) }

    static func split(_ key: [UInt8]) -> (session: [UInt8], id: [UInt8]) {
        let session: ArraySlice<UInt8> = key.prefix { $0 != separator }
        return (Array(session), Array(key.dropFirst(session.count + 1)))
    }

    static func read(from reader: inout ByteReader) throws(ByteReader.Failure) -> [UInt8] {
        let key = try readNameOrKey(from: &reader)
        guard key.count(where: { $0 == separator }) == 1 else { throw .malformed("a stage has an invalid key") }
        return key
    }

    static func readNameOrKey(from reader: inout ByteReader) throws(ByteReader.Failure) -> [UInt8] {
        try reader.readLengthPrefixedBytes(maxCount: 2 * Name.maximumCount + 1)
    }
}
