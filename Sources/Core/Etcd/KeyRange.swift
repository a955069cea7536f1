import Bytes

/// The keys that `key` and `range_end` of a request mean.
public struct KeyRange: Sendable, Equatable {
    public let key: [UInt8]
    /// Empty for `key` alone; one zero byte for all from `key` on; else the first key that is not meant.
    public let rangeEnd: [UInt8]

    public init(_ key: [UInt8], _ rangeEnd: [UInt8] = []) { (self.key, self.rangeEnd) = (key, rangeEnd) }

    /// All keys that begin with `prefix`.
    public init(prefix: [UInt8]) {
        self.init(prefix, prefix.lastIndex { $0 < .max }.map { prefix[..<$0] + [prefix[$0] + 1] } ?? [0])
    }

    public var isSingle: Bool { rangeEnd.isEmpty }
    public var isOpenEnded: Bool { rangeEnd.count == 1 && rangeEnd[0] == 0 }
    public var isEmpty: Bool { !contains(key) }

    public func contains(_ other: [UInt8]) -> Bool {
        guard !isSingle else { return other.count == key.count && KeyOrder.sharedPrefixCount(other, key) == key.count }
        return !KeyOrder.precedes(other, key) && (isOpenEnded || KeyOrder.precedes(other, rangeEnd))
    }

    /// Bytes that all its keys begin with: the prefix itself for the range of one, and for a later page of that.
    public var commonPrefix: [UInt8] {
        guard !isSingle else { return key }
        guard !isOpenEnded else { return Array(key.prefix { $0 == .max }) }
        let shared: Int = KeyOrder.sharedPrefixCount(key, rangeEnd)
        let endsBehindNextByte =
            rangeEnd.count == shared + 1 && key.count > shared && Int(key[shared]) + 1 == rangeEnd[shared]
        return Array(key.prefix(endsBehindNextByte ? shared + 1 : shared))
    }
}

/// A message about a range of keys.
public protocol RangedMessage: Message {
    var key: [UInt8] { get set }
    var rangeEnd: [UInt8] { get set }
}

extension RangedMessage {
    @inlinable
    public var keys: KeyRange {
        get { KeyRange(key, rangeEnd) }
        set { (key, rangeEnd) = (newValue.key, newValue.rangeEnd) }
    }
}
