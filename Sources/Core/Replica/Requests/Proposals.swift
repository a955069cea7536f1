import Bytes
import Raft

/// The commands that this node has appended as leader, in the order of their indexes, and those that it is about to append.
struct Proposals {
    enum Source {
        case local(PendingWrites.Number)
        /// A command that another node has forwarded: its place in the batch that came with `token`.
        case forwarded(token: UInt64, place: Int)
        /// A command of the leader's own, which shows in the state. No other node gets it.
        case leader
    }

    struct Appended {
        let index: LogIndex
        let term: Term
        let source: Source
    }

    /// The sources of the payloads proposed in this turn.
    var proposed: [Source] = []
    /// One queue for each term in which this node led and which has commands left, ascending by index. A truncation decides nothing about
    /// those of earlier terms: another node may still hold them and have them committed. The entry applied at their index decides.
    private(set) var appended: [Deque<Appended>] = []

    mutating func add(_ new: Appended) {
        // A new term may begin below indexes that were given out in an old one.
        if appended.last?.first?.term != new.term { appended.append(Deque()) }
        appended[appended.count - 1].append(new)
    }

    /// Removes a command that was appended at `index` or before, of the newest term first.
    /// - Complexity: O(1) amortised, for few terms
    mutating func take(at index: LogIndex) -> Appended? {
        guard let place = appended.lastIndex(where: { $0.first.map { $0.index <= index } ?? false }) else { return nil }
        defer { if appended[place].isEmpty { appended.remove(at: place) } }
        return appended[place].removeFirst()
    }
}
