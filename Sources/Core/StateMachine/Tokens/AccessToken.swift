import Bytes

/// A bearer token (RFC 6750) as the cluster keeps it: without its secret text.
public struct AccessToken: Sendable, Equatable {
    /// The longest name, in bytes.
    public static let maximumNameCount = 128

    /// The name of the rules for requests without a token. It alone has no secret.
    public static let anonymousName = Array("anonymous".utf8)

    /// The id and the digest by which a secret text is recognised.
    public struct Secret: Sendable, Equatable {
        /// The number of bytes of a digest.
        public static let digestCount = 32

        /// The public part of the text.
        public let id: UInt64
        /// The SHA-256 of the whole text.
        public let digest: [UInt8]
        /// The time after which the text is refused, in Unix milliseconds; `nil`: as long as the token is valid.
        public internal(set) var expiresAt: UInt64?

        /// - Precondition: `digest` has 32 bytes.
        public init(id: UInt64, digest: [UInt8], expiresAt: UInt64? = nil) {
            invariant(digest.count == Secret.digestCount, "a digest of \(digest.count) bytes is no SHA-256")
            self.id = id
            self.digest = digest
            self.expiresAt = expiresAt
        }

        /// True if both are of the same text.
        func isSame(as other: Secret) -> Bool { id == other.id && digest == other.digest }
    }

    /// A ``Name`` of at most 128 bytes.
    public let name: [UInt8]
    public let rules: AccessRules
    /// The time after which the token is refused, in Unix milliseconds; `nil`: never. It stays until it is revoked.
    public let expiresAt: UInt64?
    /// The time of the entry that created it, in Unix milliseconds.
    public let createdAt: UInt64
    /// The name of whoever created it, as the node that took the request knew it.
    public let createdBy: [UInt8]
    /// The present one, then at most one that was rotated out; none for ``anonymousName``.
    public private(set) var secrets: [Secret]

    public init(
        name: [UInt8], rules: AccessRules, expiresAt: UInt64?, createdAt: UInt64, createdBy: [UInt8], secrets: [Secret]
    ) {
        self.name = name
        self.rules = rules
        self.expiresAt = expiresAt
        self.createdAt = createdAt
        self.createdBy = createdBy
        self.secrets = secrets
    }

    /// Replaces the present secret, which stays valid until `expiry`; the one before it is dropped.
    mutating func rotate(to secret: Secret, oldExpiresAt expiry: UInt64) {
        var old = secrets[0]
        old.expiresAt = min(old.expiresAt ?? .max, expiry)
        secrets = [secret, old]
    }

    /// About how many bytes it takes, its places in the table included.
    var byteCount: Int { 320 + 2 * name.count + createdBy.count + rules.byteCount + secrets.count * 160 }
}

// The bytes of a token in a snapshot. Integers are little-endian; a length is a varint; what is optional stands behind a byte that is 0 or 1.
//
//     name           length, 1 to 128 bytes
//     rules          see AccessRules.swift
//     expires at     optional u64
//     created at     u64
//     created by     length, at most 512 bytes of UTF-8
//     secrets        n (0 to 2), n × secret
//       secret       id u64, digest 32 bytes, expires at (optional u64)
extension AccessToken {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(name)
        rules.encode(into: &writer)
        expiresAt.encode(into: &writer)
        writer.append(createdAt)
        writer.appendLengthPrefixed(createdBy)
        writer.appendVarint(UInt64(secrets.count))
        for secret in secrets { secret.encode(into: &writer) }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        name = try reader.readTokenName()
        rules = try AccessRules(reading: &reader)
        expiresAt = try reader.readOptionalUInt64()
        createdAt = try reader.readUInt64()
        createdBy = try reader.readTokenCreator()
        secrets = []
        let count = try reader.readCount(minimumSize: Secret.digestCount)
        for _ in 0..<count { secrets.append(try Secret(reading: &reader)) }
        guard name == AccessToken.anonymousName ? count == 0 : (1...2).contains(count) else {
            throw .malformed("a token has \(count) secrets")
        }
    }
}

extension AccessToken.Secret: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(id)
        writer.append(bytes: digest)
        expiresAt.encode(into: &writer)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        id = try reader.readUInt64()
        digest = try reader.readBytes(AccessToken.Secret.digestCount)
        expiresAt = try reader.readOptionalUInt64()
    }
}

extension ByteReader {
    /// Reads the name of a token behind its length.
    mutating func readTokenName() throws(Failure) -> [UInt8] {
        let name = try readName()
        guard name.count <= AccessToken.maximumNameCount else {
            throw .malformed("the name of a token has \(name.count) bytes, more than \(AccessToken.maximumNameCount)")
        }
        return name
    }

    /// Reads the name of a token's creator behind its length.
    mutating func readTokenCreator() throws(Failure) -> [UInt8] {
        let creator = try readLengthPrefixedBytes(maxCount: Name.maximumCount)
        guard UTF8Text.isValid(creator) else { throw .malformed("the creator of a token is not valid UTF-8") }
        return creator
    }

    /// Reads a flag, and a number behind it if it is set.
    mutating func readOptionalUInt64() throws(Failure) -> UInt64? {
        try readFlag() ? try readUInt64() : nil
    }
}

extension StateHash {
    /// The hash of a token and its secrets.
    static func token(_ token: AccessToken) -> StateHash {
        var writer = ByteWriter(reserving: token.byteCount)
        token.encode(into: &writer)
        var hasher = ElementHasher(.token)
        hasher.add(writer.bytes)
        return hasher.finish()
    }
}
