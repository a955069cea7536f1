import Bytes

/// The place of a session log in a list by last change: the newest first, by time and then revision; then by name.
public struct SessionCursor: Sendable, Equatable {
    /// In Unix milliseconds.
    let time: UInt64
    let revision: UInt64
    let name: [UInt8]

    /// `TIME.REVISION:NAME`.
    var text: [UInt8] { Array("\(time).\(revision):".utf8) + name }
}

extension SessionCursor {
    /// Parses ``text``.
    public init?(text: [UInt8]) {
        guard let colon = text.firstIndex(of: UInt8(ascii: ":")) else { return nil }
        let parts = text[..<colon].split(separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
        let numbers = parts.compactMap { UInt64(String(decoding: $0, as: UTF8.self)) }
        guard numbers.count == 2 else { return nil }
        self.init(time: numbers[0], revision: numbers[1], name: Array(text[(colon + 1)...]))
    }
}

extension SessionLogs {
    /// A cursor within one scan. It has the log's position by name, since reading every name takes ten times as long.
    private struct Rank: Comparable {
        let time: UInt64
        let revision: UInt64
        let position: Int

        static func < (left: Rank, right: Rank) -> Bool {
            (right.time, right.revision, left.position) < (left.time, left.revision, right.position)
        }
    }

    /// A page of the logs with a prefix, by last change. It scans them, since no index serves every prefix.
    /// - Complexity: O(logs with the prefix).
    func recent(
        _ prefix: [UInt8], after start: SessionCursor?, limit: Int, maxBytes: Int,
        _ summarize: (SessionLog) -> SessionSummary
    ) -> SessionAnswer {
        let count: Int = logs.count(from: prefix, to: KeyOrder.end(of: prefix))
        guard count <= SessionQuery.maximumSorted else { return .tooMany(count: count) }
        var fill: PageFill = PageFill(limit: limit, maxBytes: maxBytes)
        var named: [SessionAnswer.Named] = []
        var last: SessionCursor?
        // One more than the page, to know whether another follows.
        for cursor in newest(min(limit, count) + 1, of: count, from: prefix, after: start) {
            guard let summary = get(cursor.name).map(summarize), fill.admits(cursor.name.count + summary.byteCount)
            else { break }
            named.append(SessionAnswer.Named(name: cursor.name, summary: summary))
            last = cursor
        }
        return .summaries(named, next: fill.isCut ? last?.text : nil)
    }

    /// The first `wanted` logs by last change after `start`, among the `count` logs with a prefix.
    func newest(_ wanted: Int, of count: Int, from prefix: [UInt8], after start: SessionCursor?)
        -> [SessionCursor]
    {
        // The position of the last name up to the cursor's, whose log may be gone.
        let after: Rank? = start.map {
            Rank(time: $0.time, revision: $0.revision, position: logs.count(from: prefix, to: $0.name + [0]) - 1)
        }
        let ranks: [Rank] = best(wanted, of: count, from: prefix, after: after)
        let names: [Int: [UInt8]] = logs.keys(at: ranks.map(\.position).sorted(), from: prefix)
        return ranks.compactMap { rank in
            names[rank.position].map {
                SessionCursor(time: rank.time, revision: rank.revision, name: $0)
            }
        }
    }

    /// The first `wanted` ranks after `start`, among `count` logs from a name on.
    private func best(_ wanted: Int, of count: Int, from name: [UInt8], after start: Rank?) -> [Rank] {
        var best: [Rank] = []
        var cutoff: Rank = Rank(time: 0, revision: 0, position: .max)
        var position: Int = 0
        logs.forEachLeaf(from: name) { _, values, range in
            for index in range.prefix(count - position) {
                let time: UInt64 = values[index].header.listedAt
                let rank: Rank = Rank(time: time, revision: values[index].revision, position: position)
                position += 1
                guard rank < cutoff, start.map({ $0 < rank }) ?? true else { continue }
                best.append(rank)
                guard best.count == 4 * wanted else { continue }
                best = Array(best.sorted().prefix(wanted))
                cutoff = best[wanted - 1]
            }
            return position < count
        }
        return Array(best.sorted().prefix(wanted))
    }
}

extension OrderedMap<SessionLog> {
    /// The keys at ascending positions, counted from `start`.
    fileprivate func keys(at positions: [Int], from start: [UInt8]) -> [Int: [UInt8]] {
        var found: [Int: [UInt8]] = [:]
        var wanted: ArraySlice<Int> = positions[...]
        var passed: Int = 0
        forEachLeaf(from: start) { keys, _, range in
            while let position = wanted.first, position < passed + range.count {
                found[wanted.removeFirst()] = keys[range.lowerBound + position - passed]
            }
            passed += range.count
            return !wanted.isEmpty
        }
        return found
    }
}
