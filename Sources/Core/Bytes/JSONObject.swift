/// The members of a JSON object in the order in which they were written.
///
/// Keys are told apart by their code points, as JSON does, not by canonical equivalence, as `String` does.
public struct JSONObject: Equatable, Sendable {
    /// A key and its value.
    public struct Member: Equatable, Sendable {
        public let key: String
        public var value: JSONValue

        public init(key: String, value: JSONValue) {
            self.key = key
            self.value = value
        }

        public static func == (left: Member, right: Member) -> Bool {
            left.key.hasBytes(of: right.key) && left.value == right.value
        }
    }

    /// - Invariant: no two members have the same key.
    public private(set) var members: [Member]

    /// An object without members.
    public init() {
        members = []
    }

    /// - Precondition: the keys are distinct.
    public init(_ members: [Member]) {
        var keys = JSONKeySet()
        for (place, member) in members.enumerated() {
            invariant(
                keys.isNew(member.key, after: members[..<place]), "the key \(member.key) stands twice in one object")
        }
        self.members = members
    }

    /// An object of members whose keys the caller has found to be distinct.
    init(distinct members: [Member]) {
        self.members = members
    }

    /// The value under `key`, or nil if there is none. Setting replaces it in its place or appends it; nil removes it.
    /// - Complexity: O(n) in the number of members
    public subscript(key: String) -> JSONValue? {
        get {
            index(of: key).map { members[$0].value }
        }
        set {
            switch (index(of: key), newValue) {
            case (let index?, let value?): members[index].value = value
            case (let index?, nil): members.remove(at: index)
            case (nil, let value?): members.append(Member(key: key, value: value))
            case (nil, nil): break
            }
        }
    }

    private func index(of key: String) -> Int? {
        members.indices.first { members[$0].key.hasBytes(of: key) }
    }
}

/// The keys seen in one object: a scan while they are few, a hash table when they are many, so that an object of a
/// million members costs no more than its length.
struct JSONKeySet {
    private struct Key: Hashable {
        let text: String

        static func == (left: Key, right: Key) -> Bool {
            left.text.hasBytes(of: right.text)
        }

        func hash(into hasher: inout Hasher) {
            for byte in text.utf8 { hasher.combine(byte) }
            hasher.combine(0xFF as UInt8)
        }
    }

    private static let scanLimit = 16

    private var many: Set<Key> = []

    /// True if no earlier member has the key. Call it for each member in order.
    @inline(__always)
    mutating func isNew(_ key: String, after earlier: ArraySlice<JSONObject.Member>) -> Bool {
        if earlier.count < Self.scanLimit { return !earlier.indices.contains { earlier[$0].key.hasBytes(of: key) } }
        if many.isEmpty { many = Set(earlier.map { Key(text: $0.key) }) }
        return many.insert(Key(text: key)).inserted
    }
}

extension String {
    /// Unlike `==`, it does not normalize.
    @inline(__always)
    fileprivate func hasBytes(of other: String) -> Bool {
        guard utf8.count == other.utf8.count else { return false }
        // ASCII has no other normal form, and `==` compares short strings as two words.
        if utf8.count < 16, isASCII, other.isASCII { return self == other }
        return withUTF8Span { left in other.withUTF8Span { left.equals($0) } }
    }

    private var isASCII: Bool { utf16.count == utf8.count }
}
