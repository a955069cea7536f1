import Bytes

/// A page of keys without their values: one level of the tree that a delimiter makes of them.
public struct KeyLevel: Sendable, Equatable {
    public struct Entry: Sendable, Equatable {
        public let key: [UInt8]
        /// The size of its value, in bytes.
        public let size: Int
        public let revision: UInt64
    }

    /// The keys of this level, ascending.
    public let entries: [Entry]
    /// The beginnings of the keys of deeper levels, up to and with the next delimiter, ascending.
    public let prefixes: [[UInt8]]
    /// The last key or prefix here if more remain: the next page starts after it. `nil` at the end.
    public let next: [UInt8]?
    /// The index of the last entry applied when the page was read.
    public let revision: UInt64
}

extension StateMachine {
    /// The keys that begin with `prefix`, one level of their tree, a page at a time.
    /// - Parameters:
    ///   - delimiter: ends a level; `nil` for all keys side by side.
    ///   - startAfter: a key or a prefix of the level before.
    ///   - limit: the most entries and prefixes together, at least 1.
    /// - Complexity: O(log n) an entry or prefix, however many keys lie below it.
    public func level(prefix: [UInt8], delimiter: UInt8?, startAfter: [UInt8]?, limit: Int) -> KeyLevel {
        /// The part of a key that ends with the next delimiter.
        func branch(of key: [UInt8]) -> [UInt8]? {
            guard let delimiter, let end = key[prefix.count...].firstIndex(of: delimiter) else { return nil }
            return Array(key[...end])
        }

        var page = PageFill(limit: limit, maxBytes: .max)
        var (entries, prefixes): ([KeyLevel.Entry], [[UInt8]]) = ([], [])
        var last: [UInt8]?
        var start: [UInt8]? = KeyOrder.first(prefix: prefix, after: startAfter)
        if let startAfter, startAfter.starts(with: prefix), branch(of: startAfter) == startAfter {
            start = KeyOrder.end(of: startAfter)
        }
        while let from = start {
            start = nil
            keys.map.forEach(from: from) { key, entry in
                let branch = key.starts(with: prefix) ? branch(of: key) : nil
                guard key.starts(with: prefix), page.admits(0) else { return false }
                last = branch ?? key
                if let branch {
                    prefixes.append(branch)
                    start = KeyOrder.end(of: branch)
                    return false
                }
                let versioned = entry.versioned
                entries.append(KeyLevel.Entry(key: key, size: versioned.value.count, revision: versioned.revision))
                return true
            }
        }
        return KeyLevel(
            entries: entries, prefixes: prefixes, next: page.isCut ? last : nil, revision: lastApplied)
    }
}
