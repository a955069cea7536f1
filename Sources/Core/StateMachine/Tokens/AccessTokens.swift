import Bytes
import Raft

/// The tokens of the cluster, and whether it takes requests of those who have none. A copy takes O(1).
///
/// Time does not count here: whoever uses a token compares its expiry with the clock.
struct AccessTokens: Sendable {
    static let maximumCount = 10_000
    /// The most that all tokens may take together, in bytes.
    static let maximumBytes = 64 << 20

    /// The tokens by name.
    private(set) var tokens = OrderedMap<AccessToken>()
    /// The name of the token that has a secret, by the id of that.
    private(set) var owners = OrderedMap<[UInt8]>()
    /// True from the first token on, until ``TokenCommand/open``: without a token nobody is let in.
    private(set) var isClosed = false
    /// The index of the entry that last changed something here; 0 before the first.
    private(set) var revision: LogIndex = 0
    /// About how many bytes they take: a sum over what is there.
    private(set) var bytes = 0
    /// The sum over the tokens.
    private var tokenHash = StateHash.zero

    var count: Int { tokens.count }

    /// The hash of everything here; zero before the first token.
    var hash: StateHash {
        guard revision > 0 else { return .zero }
        var hasher = ElementHasher(.tokenTable)
        hasher.add(revision, isClosed ? 1 : 0)
        return tokenHash + hasher.finish()
    }

    /// Ascending by name.
    var all: [AccessToken] {
        var all: [AccessToken] = []
        tokens.forEach { _, token in
            all.append(token)
            return true
        }
        return all
    }

    func get(_ name: [UInt8]) -> AccessToken? { tokens.get(name) }

    /// The token that has a secret with this id.
    /// - Complexity: O(log n).
    func owner(of id: UInt64) -> (AccessToken, AccessToken.Secret)? {
        guard let name = owners.get(KeyOrder.key(of: id)), let token = tokens.get(name),
            let secret = token.secrets.first(where: { $0.id == id })
        else { return nil }
        return (token, secret)
    }

    /// Carries out a change.
    /// - Parameters:
    ///   - timestamp: of the entry being applied, in Unix milliseconds.
    ///   - index: of that entry.
    /// - Complexity: O(log n).
    mutating func perform(_ command: TokenCommand, timestamp: UInt64, index: LogIndex) -> TokenOutcome {
        switch command {
        case .create(let name, let secret, let rules, let expiry, let creator):
            let token = AccessToken(
                name: name, rules: rules, expiresAt: expiry, createdAt: timestamp, createdBy: creator,
                secrets: secret.map { [$0] } ?? [])
            return create(token, index: index)
        case .rotate(let name, let secret, let oldExpiry):
            return rotate(name, to: secret, oldExpiresAt: oldExpiry, index: index)
        case .revoke(let name):
            let existed = remove(name) != nil
            if existed { revision = index }
            return .revoked(revision: index, existed: existed)
        case .open:
            guard isClosed else { return .revoked(revision: index, existed: false) }
            self = AccessTokens()
            revision = index
            return .revoked(revision: index, existed: true)
        }
    }

    /// Takes the tokens of a later state. Authentication stays enabled if either has it.
    mutating func replace(by later: AccessTokens) {
        let earlier: AccessTokens = self
        self = later
        isClosed = isClosed || earlier.isClosed
        revision = max(revision, earlier.revision)
    }

    private mutating func create(_ token: AccessToken, index: LogIndex) -> TokenOutcome {
        if let present = get(token.name) {
            // The copy of a request, whose expiry may have been computed anew.
            let hasSecret = token.secrets.allSatisfy { new in present.secrets.contains { $0.isSame(as: new) } }
            return hasSecret && present.rules == token.rules ? .unchanged(revision: index) : .exists
        }
        guard token.secrets.allSatisfy({ owner(of: $0.id) == nil }) else { return .exists }
        guard count < AccessTokens.maximumCount, bytes + token.byteCount <= AccessTokens.maximumBytes else {
            return .full
        }
        put(token)
        isClosed = true
        revision = index
        return .created(revision: index)
    }

    private mutating func rotate(
        _ name: [UInt8], to secret: AccessToken.Secret, oldExpiresAt: UInt64, index: LogIndex
    ) -> TokenOutcome {
        guard var token = get(name), let present = token.secrets.first else { return .unknown }
        // The copy of a request must not end the overlap.
        if present.isSame(as: secret) { return .rotated(revision: index) }
        guard owner(of: secret.id) == nil else { return .exists }
        remove(name)
        token.rotate(to: secret, oldExpiresAt: oldExpiresAt)
        put(token)
        revision = index
        return .rotated(revision: index)
    }

    /// Adds a token that is not there.
    private mutating func put(_ token: AccessToken) {
        tokens.put(token.name, token)
        for secret in token.secrets { owners.put(KeyOrder.key(of: secret.id), token.name) }
        bytes += token.byteCount
        tokenHash += .token(token)
    }

    /// - Returns: the token that was there.
    @discardableResult
    private mutating func remove(_ name: [UInt8]) -> AccessToken? {
        guard let token = tokens.remove(name) else { return nil }
        for secret in token.secrets { owners.remove(KeyOrder.key(of: secret.id)) }
        bytes -= token.byteCount
        tokenHash -= .token(token)
        return token
    }
}

// MARK: In a snapshot

// The first item: revision u64, closed u8 (0 or 1); none before the first token. Every other is a token as in AccessToken.swift; they ascend by
// name.
extension AccessTokens {
    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        guard revision > 0 else { return true }
        if cursor.place == 0 {
            writer.append(revision)
            writer.append(flag: isClosed)
            cursor.place = 1
        }
        return cursor.write(tokens, to: &writer) { _, token, writer in token.encode(into: &writer) }
    }

    /// - Parameter end: the index of the last entry applied.
    mutating func restore(from reader: inout ByteReader, end: LogIndex) throws(ByteReader.Failure) {
        guard revision > 0 else {
            revision = try reader.readUInt64()
            isClosed = try reader.readFlag()
            guard revision >= 1, revision <= end else {
                throw .malformed("the tokens are of revision \(revision) in a state at \(end)")
            }
            return
        }
        let token = try AccessToken(reading: &reader)
        guard isClosed, count < AccessTokens.maximumCount, !tokens.hasEntry(from: token.name) else {
            throw .malformed("the tokens do not ascend, are too many, or belong to an open cluster")
        }
        let ids = Set(token.secrets.map(\.id))
        guard ids.count == token.secrets.count, ids.allSatisfy({ owner(of: $0) == nil }) else {
            throw .malformed("two secrets have the same id")
        }
        put(token)
    }
}
