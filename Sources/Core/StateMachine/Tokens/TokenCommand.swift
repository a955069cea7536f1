import Bytes

/// A change of the tokens.
public enum TokenCommand: Sendable, Equatable {
    /// Creates a token. From the first one on the cluster is closed to whoever has none.
    /// - Parameters:
    ///   - name: a ``Name`` of at most 128 bytes.
    ///   - 1: the secret; `nil` for ``AccessToken/anonymousName``, and only for that.
    ///   - 2: at most ``AccessRules/maximumScopes`` scopes.
    ///   - expiresAt: in Unix milliseconds.
    ///   - by: the name of the creator, at most 512 bytes of UTF-8.
    case create(name: [UInt8], AccessToken.Secret?, AccessRules, expiresAt: UInt64?, by: [UInt8])
    /// Gives a token another secret. The old one is valid until `oldExpiresAt`, in Unix milliseconds.
    case rotate(name: [UInt8], AccessToken.Secret, oldExpiresAt: UInt64)
    case revoke(name: [UInt8])
    /// Deletes all tokens, and lets everybody in again.
    case open

    /// The approximate size in memory, in bytes.
    public var byteCount: Int {
        switch self {
        case .create(let name, _, let rules, _, let creator): 128 + name.count + rules.byteCount + creator.count
        case .rotate(let name, _, _): 96 + name.count
        case .revoke(let name): 16 + name.count
        case .open: 16
        }
    }
}

/// The outcome of a change of the tokens. A revision is the index of the entry that carried it out.
public enum TokenOutcome: Sendable, Equatable {
    case created(revision: UInt64)
    /// Nothing had to change: there is a token with this name, this secret and these rules.
    case unchanged(revision: UInt64)
    /// Nothing changed: the name has another secret or other rules, or the id of the secret is taken.
    case exists
    /// Done, or done before.
    case rotated(revision: UInt64)
    /// Nothing changed: there is no such token, or it has no secret.
    case unknown
    /// Nothing changed: there are too many tokens, or they have too many rules.
    case full
    /// The token is gone, or for ``TokenCommand/open`` all of them; `existed` is `false` if it was so before.
    case revoked(revision: UInt64, existed: Bool)
}

// The bytes of a change of the tokens. Integers are little-endian; a length is a varint; what is optional stands behind a byte that is 0 or 1.
//
//     kind         u8   1: create, 2: rotate, 3: revoke, 4: open
//     create       name (length, 1 to 128 bytes), optional secret, rules, expires at (optional u64), creator (length, at most 512 bytes)
//     rotate       name, secret, old expires at u64
//     revoke       name
//     open         nothing
//
// Secrets are as in AccessToken.swift, rules as in AccessRules.swift.
//
//     outcome      u8   1: created, 2: unchanged, 3: exists, 4: rotated, 5: unknown, 6: full, 7: revoked
//       created, unchanged, rotated   revision u64
//       revoked                       revision u64, existed u8 (0 or 1)
extension TokenCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .create(let name, let secret, let rules, let expiry, let creator):
            writer.append(kind: 1, name, secret, rules, expiry, creator)
        case .rotate(let name, let secret, let oldExpiry): writer.append(kind: 2, name, secret, oldExpiry)
        case .revoke(let name): writer.append(kind: 3, name)
        case .open: writer.append(kind: 4)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1:
            let name = try reader.readTokenName()
            let secret = try reader.readFlag() ? try AccessToken.Secret(reading: &reader) : nil
            guard (name == AccessToken.anonymousName) == (secret == nil) else {
                throw .malformed("every token has a secret, except the one for requests without a token")
            }
            let rules = try AccessRules(reading: &reader)
            let expiry = try reader.readOptionalUInt64()
            self = .create(name: name, secret, rules, expiresAt: expiry, by: try reader.readTokenCreator())
        case 2:
            let name = try reader.readTokenName()
            let secret = try AccessToken.Secret(reading: &reader)
            self = .rotate(name: name, secret, oldExpiresAt: try reader.readUInt64())
        case 3: self = .revoke(name: try reader.readTokenName())
        case 4: self = .open
        default: throw .unknown("the change \(kind) of the tokens is unknown")
        }
    }
}

extension TokenOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .created(let revision): writer.append(kind: 1, revision)
        case .unchanged(let revision): writer.append(kind: 2, revision)
        case .exists: writer.append(kind: 3)
        case .rotated(let revision): writer.append(kind: 4, revision)
        case .unknown: writer.append(kind: 5)
        case .full: writer.append(kind: 6)
        case .revoked(let revision, let existed): writer.append(kind: 7, revision, existed)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self = .created(revision: try reader.readUInt64())
        case 2: self = .unchanged(revision: try reader.readUInt64())
        case 3: self = .exists
        case 4: self = .rotated(revision: try reader.readUInt64())
        case 5: self = .unknown
        case 6: self = .full
        case 7: self = .revoked(revision: try reader.readUInt64(), existed: try reader.readFlag())
        default: throw .malformed("the outcome \(kind) of a change of the tokens is unknown")
        }
    }
}
