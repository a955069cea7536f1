import Bytes
import Etcd

/// The changes of a keyspace, sorted by key, so that many watches that are behind share one pass over the history.
///
/// A cache, and no part of the replicated state. It stays valid for later states, since history never changes.
public struct ChangeIndex: Sendable {
    private struct Entry {
        let key: [UInt8]
        let revision: Int64
        /// The position among the changes of that revision.
        let offset: Int
    }

    /// A watch with more changes than this finds them fast enough by scanning.
    private static let maximumMatches: Int = 4096

    /// Ascending by key, then by revision.
    private let entries: [Entry]
    /// The revisions that it covers.
    let revisions: ClosedRange<Int64>

    /// - Complexity: O(n log n) in the changes; too much for the event loop.
    public init(of keyspace: Keyspace) {
        var entries: [Entry] = []
        keyspace.forEachChange(from: 0) { key, revision in
            let offset: Int = entries.last.map { $0.revision == revision ? $0.offset + 1 : 0 } ?? 0
            entries.append(Entry(key: key, revision: revision, offset: offset))
            return true
        }
        entries.sort { KeyOrder.precedes($0.key, $1.key) }
        self.entries = entries
        revisions = min(keyspace.eventFloor, keyspace.revision)...keyspace.revision
    }

    /// The places in `history` of a range's changes from revision `first` on, ascending; `nil` if a scan is better.
    /// - Precondition: `history` has all changes from `first` on.
    func places(of range: KeyRange, from first: Int64, in history: ChangeLog) -> [Int]? {
        guard revisions.contains(first) else { return nil }
        let start: Int = entries.partitionPoint {
            KeyOrder.precedes(range.key, $0.key) || !KeyOrder.precedes($0.key, range.key) && $0.revision >= first
        }
        let end: Int = entries.partitionPoint { KeyOrder.precedes(range.key, $0.key) && !range.contains($0.key) }
        guard start <= end, end - start <= min(ChangeIndex.maximumMatches, history.places(from: first).count / 8) else {
            return nil
        }
        return entries[start..<end].filter { $0.revision >= first }
            .map { history.places(from: $0.revision).lowerBound + $0.offset }.sorted()
    }
}
