import Bytes

/// The rights of the bearer of a token.
public struct AccessRules: Sendable, Equatable {
    /// The most scopes that the rules of one token have. Those beyond ``maximumStoredScopes`` are stored packed.
    public static let maximumScopes = 128
    /// The most scopes that the disk format holds.
    public static let maximumStoredScopes = 64

    /// The kinds of things that rules are about, described as rules name them.
    public enum Resource: UInt8, Sendable, CaseIterable, CustomStringConvertible {
        case keys = 1
        case sessions, heaps, leases

        public var description: String {
            switch self {
            case .keys: "kv"
            case .sessions: "sessions"
            case .heaps: "heaps"
            case .leases: "leases"
            }
        }
    }

    /// Names of one kind: exactly one, or all that begin with it.
    public struct Scope: Sendable, Equatable {
        /// The longest name, in bytes: that of a key.
        public static let maximumNameCount = Key.maximumCount

        public let resource: Resource
        public let name: [UInt8]
        public let isPrefix: Bool

        public init(resource: Resource, name: [UInt8], isPrefix: Bool) {
            self.resource = resource
            self.name = name
            self.isPrefix = isPrefix
        }

        /// True if the scope has all names that begin with `prefix`.
        public func contains(prefix: [UInt8]) -> Bool {
            isPrefix && KeyOrder.sharedPrefixCount(prefix, name) == name.count
        }

        /// True if the scope has `name`.
        public func contains(_ name: [UInt8]) -> Bool {
            (isPrefix || name.count == self.name.count)
                && KeyOrder.sharedPrefixCount(name, self.name) == self.name.count
        }

        /// True if the scope has all names that another one of the same kind has.
        fileprivate func contains(_ other: Scope) -> Bool {
            other.isPrefix ? contains(prefix: other.name) : contains(other.name)
        }
    }

    /// True if everything is allowed, also what no scope names: backups, members and tokens.
    public var isAdministrator: Bool
    public var readsMetrics: Bool
    public var read: [Scope]
    /// Writing includes reading.
    public var write: [Scope]

    public init(
        isAdministrator: Bool = false, readsMetrics: Bool = false, read: [Scope] = [], write: [Scope] = []
    ) {
        self.isAdministrator = isAdministrator
        self.readsMetrics = readsMetrics
        self.read = read
        self.write = write
    }

    /// An administrator's.
    public static let everything = AccessRules(isAdministrator: true, readsMetrics: true)
    public static let nothing = AccessRules()

    public func mayRead(_ resource: Resource, _ name: [UInt8]) -> Bool {
        mayWrite(resource, name) || read.contains { $0.resource == resource && $0.contains(name) }
    }

    public func mayWrite(_ resource: Resource, _ name: [UInt8]) -> Bool {
        isAdministrator || write.contains { $0.resource == resource && $0.contains(name) }
    }

    /// True if everything that begins with `prefix` may be read.
    public func mayReadAll(_ resource: Resource, prefix: [UInt8]) -> Bool {
        mayWriteAll(resource, prefix: prefix)
            || read.contains { $0.resource == resource && $0.contains(prefix: prefix) }
    }

    /// True if everything that begins with `prefix` may be written.
    public func mayWriteAll(_ resource: Resource, prefix: [UInt8]) -> Bool {
        isAdministrator || write.contains { $0.resource == resource && $0.contains(prefix: prefix) }
    }

    /// The names to which a list or a watch of `prefix` is narrowed, so that it holds only what may be read: those that begin with `prefix`
    /// if a rule has them all, else the widest rule within, if it has whatever the others there have.
    /// - Returns: `nil` when nothing there may be read, or only names that have no prefix of their own.
    public func narrowed(_ resource: Resource, prefix: [UInt8]) -> Scope? {
        let whole = Scope(resource: resource, name: prefix, isPrefix: true)
        if isAdministrator { return whole }
        let scopes = (read + write).filter { $0.resource == resource }
        if scopes.contains(where: { $0.contains(prefix: prefix) }) { return whole }
        let within = scopes.filter { $0.name.starts(with: prefix) }
        return within.first { widest in within.allSatisfy(widest.contains) }
    }

    /// About how many bytes they take.
    var byteCount: Int {
        let stored = packed ?? self
        return (stored.read + stored.write).reduce(32) { $0 + $1.name.count + 48 }
    }
}

// The bytes of rules. A length and a count is a varint.
//
//     administrator   u8   0 or 1
//     metrics         u8   0 or 1
//     read, write          n, n × scope; at most 64 together
//       scope              kind u8 (1: keys, 2: sessions, 3: heaps, 4: leases), prefix u8 (0 or 1), name (length, at most 1024 bytes)
//
// AccessRules+Packing.swift has the form of more scopes.
extension AccessRules: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        guard let stored = packed else { invariantFailure("the names of \(scopeCount) scopes cannot be stored") }
        writer.append(flag: isAdministrator)
        writer.append(flag: readsMetrics)
        writer.append(scopes: stored.read)
        writer.append(scopes: stored.write)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        self.init(isAdministrator: try reader.readFlag(), readsMetrics: try reader.readFlag())
        read = try reader.readScopes()
        write = try reader.readScopes()
        guard scopeCount <= AccessRules.maximumStoredScopes else {
            throw .malformed("rules have \(scopeCount) scopes, more than \(AccessRules.maximumStoredScopes)")
        }
        self = unpacked
    }
}

extension ByteWriter {
    mutating func append(scopes: some Collection<AccessRules.Scope>) {
        appendVarint(UInt64(scopes.count))
        for scope in scopes {
            append(scope.resource.rawValue)
            append(flag: scope.isPrefix)
            appendLengthPrefixed(scope.name)
        }
    }
}

extension ByteReader {
    mutating func readScopes() throws(Failure) -> [AccessRules.Scope] {
        var scopes: [AccessRules.Scope] = []
        for _ in 0..<(try readCount(minimumSize: 3)) {
            let kind = try readUInt8()
            guard let resource = AccessRules.Resource(rawValue: kind) else {
                throw .unknown("rules for the unknown kind \(kind)")
            }
            let isPrefix = try readFlag()
            let name = try readLengthPrefixedBytes(maxCount: AccessRules.Scope.maximumNameCount)
            scopes.append(AccessRules.Scope(resource: resource, name: name, isPrefix: isPrefix))
        }
        return scopes
    }
}
