import Bytes

/// The sizes of one kind of data under a prefix, in bytes.
public struct Usage: Sendable {
    public struct Row: Sendable {
        public let name: [UInt8]
        public fileprivate(set) var count: UInt64 = 0
        public fileprivate(set) var size: UInt64 = 0

        fileprivate mutating func add(size: UInt64) {
            count += 1
            self.size += size
        }
    }

    public private(set) var total: Row
    /// The names up to their next `/` or `:`, the largest first.
    public private(set) var prefixes: [Row] = []
    public private(set) var largest: [Row] = []

    /// - Parameter size: returns `nil` to end the scan.
    fileprivate init<Value>(_ map: OrderedMap<Value>, prefix: [UInt8], limit: Int, size: ([UInt8], Value) -> UInt64?) {
        total = Row(name: prefix)
        var group: Row?
        map.forEach(from: prefix) { name, value in
            guard name.starts(with: prefix), let size = size(name, value) else { return false }
            total.add(size: size)
            Self.insert(Row(name: name, count: 1, size: size), into: &largest, limit: limit)
            // The names of a group are adjacent.
            if group.map({ name.starts(with: $0.name) }) != true {
                Self.insert(group, into: &prefixes, limit: limit)
                let end = name[prefix.count...].firstIndex { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: ":") }
                group = end.map { Row(name: Array(name[...$0])) }
            }
            group?.add(size: size)
            return true
        }
        Self.insert(group, into: &prefixes, limit: limit)
    }

    private static func insert(_ row: Row?, into rows: inout [Row], limit: Int) {
        guard let row, rows.count < limit || row.size > rows[limit - 1].size else { return }
        rows.insert(row, at: rows.partitionPoint { $0.size < row.size })
        if rows.count > limit { rows.removeLast() }
    }
}

extension StateMachine {
    /// The bytes in the stages of unfinished large writes.
    public var stagedBytes: Int { sessionStages.logs.bytes }

    /// Data that forks or heaps share counts for each of them.
    /// - Parameter limit: the most rows of each list, at least 1.
    /// - Complexity: O(names with the prefix); too much for the event loop.
    public func usage(prefix: [UInt8], limit: Int) -> (sessions: Usage, keys: Usage, heaps: Usage) {
        (
            Usage(sessionLogs.logs, prefix: prefix, limit: limit) { UInt64($1.size) },
            Usage(keys.map, prefix: prefix, limit: limit) { UInt64($0.count + $1.versioned.value.count) },
            Usage(contents.heaps, prefix: prefix, limit: limit) { HeapContents.isPack($0) ? nil : $1.manifest.size }
        )
    }
}
