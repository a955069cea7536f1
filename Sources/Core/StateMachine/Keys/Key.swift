import Bytes
import Etcd

/// The rules for a key.
public enum Key {
    /// The longest key, in bytes.
    public static let maximumCount = 1024
    /// The longest key that etcd's API writes, from disk format 7 on. The other APIs list and watch such keys.
    public static let maximumEtcdCount: Int = RequestLimits().keyBytes
    /// The longest key that may expire, in bytes: the name of its lease has it.
    public static let maximumExpiringCount = Name.maximumCount - Lease.keyPrefix.count

    /// The reason why bytes are not a key.
    public enum Failure: Error, Equatable, Sendable, CustomStringConvertible {
        case empty
        case tooLong(count: Int)
        case notUTF8
        case containsNUL

        public var description: String {
            switch self {
            case .empty: "the key is empty: give 1 to \(Key.maximumCount) bytes"
            case .tooLong(let count): "the key has \(count) bytes: at most \(Key.maximumCount) are allowed"
            case .notUTF8: "the key is not valid UTF-8"
            case .containsNUL: "the key contains a NUL byte"
            }
        }
    }

    /// False for the keys that only etcd's clients can write.
    public static func isText(_ bytes: [UInt8]) -> Bool { !bytes.contains(0) && UTF8Text.isValid(bytes) }

    /// Checks that `bytes` are a key: 1 to 1024 bytes of UTF-8 without NUL. Done before a command is proposed; what was
    /// committed is not checked again.
    public static func validate(_ bytes: [UInt8]) throws(Failure) {
        guard !bytes.isEmpty else { throw .empty }
        guard bytes.count <= maximumCount else { throw .tooLong(count: bytes.count) }
        guard !bytes.contains(0) else { throw .containsNUL }
        guard UTF8Text.isValid(bytes) else { throw .notUTF8 }
    }
}

extension ByteReader {
    /// Reads a key behind its length.
    mutating func readKey(maxCount: Int = Key.maximumCount) throws(Failure) -> [UInt8] {
        let key = try readLengthPrefixedBytes(maxCount: maxCount)
        guard !key.isEmpty else { throw .malformed("the key is empty") }
        return key
    }

    /// The same for a key in the state. Before disk format 11, a claim could write one that is longer than any API's.
    mutating func readStoredKey() throws(Failure) -> [UInt8] { try readKey(maxCount: remaining) }

    /// Reads a key behind its length, and looks at its bytes too.
    mutating func readValidKey() throws(Failure) -> [UInt8] {
        let key = try readKey()
        do {
            try Key.validate(key)
        } catch {
            throw .malformed(error.description)
        }
        return key
    }
}
