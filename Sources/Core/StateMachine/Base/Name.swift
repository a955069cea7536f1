import Bytes

/// The rules for the name of a session log or a heap.
public enum Name {
    /// The longest name, in bytes.
    public static let maximumCount = 512

    /// The reason why bytes are not a name.
    public enum Failure: Error, Equatable, Sendable, CustomStringConvertible {
        case empty
        case tooLong(count: Int)
        case notUTF8

        public var description: String {
            switch self {
            case .empty: "is empty: give 1 to \(Name.maximumCount) bytes"
            case .tooLong(let count): "has \(count) bytes: at most \(Name.maximumCount) are allowed"
            case .notUTF8: "is not valid UTF-8"
            }
        }
    }

    /// Checks that `bytes` are a name: 1 to 512 bytes of UTF-8. No byte has a special meaning.
    public static func validate(_ bytes: [UInt8]) throws(Failure) {
        guard !bytes.isEmpty else { throw .empty }
        guard bytes.count <= maximumCount else { throw .tooLong(count: bytes.count) }
        guard UTF8Text.isValid(bytes) else { throw .notUTF8 }
    }
}

extension ByteReader {
    /// Reads a name behind its length.
    mutating func readName() throws(Failure) -> [UInt8] {
        let name = try readLengthPrefixedBytes(maxCount: Name.maximumCount)
        try Self.validate(name: name)
        return name
    }

    static func validate(name: [UInt8]) throws(Failure) {
        do {
            try Name.validate(name)
        } catch {
            throw .malformed("a name \(error.description)")
        }
    }

    /// Reads a flag, and a name behind it if it is set.
    mutating func readOptionalName() throws(Failure) -> [UInt8]? { try readFlag() ? try readName() : nil }
}
