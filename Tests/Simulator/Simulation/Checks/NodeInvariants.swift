import Raft

/// The invariants of one process from turn to turn.
struct NodeInvariants {
    /// The state of a process after a turn.
    struct Facts {
        let term: Term
        let vote: InstanceID?
        let isLeader: Bool
        let commitIndex: LogIndex
        let lastApplied: LogIndex
        /// The last index up to which the log is what it was a turn ago, and its end then.
        let keptLog: LogIndex
        let lastLog: LogIndex
    }

    /// A process that begins knows its term and its vote from the disk; its commit index may be lower than the last one's.
    private var last: Facts?

    /// True until a turn of the process was seen.
    var isStart: Bool { last == nil }
    var commitIndex: LogIndex { last?.commitIndex ?? 0 }
    var wasLeader: Bool { last?.isLeader ?? false }

    /// Forgets the process, which has ended: the next one starts from the disk.
    mutating func restart() { last = nil }

    mutating func note(_ facts: Facts, of name: String) throws(Violation) {
        guard facts.lastApplied <= facts.commitIndex else {
            throw Violation("\(name) has applied \(facts.lastApplied), beyond its commit index \(facts.commitIndex)")
        }
        defer { last = facts }
        guard let last else { return }
        guard facts.term >= last.term else {
            throw Violation("the term of \(name) fell from \(last.term) to \(facts.term)")
        }
        guard facts.commitIndex >= last.commitIndex else {
            throw Violation("the commit index of \(name) fell from \(last.commitIndex) to \(facts.commitIndex)")
        }
        guard facts.lastApplied >= last.lastApplied else {
            throw Violation("what \(name) has applied fell from \(last.lastApplied) to \(facts.lastApplied)")
        }
        if facts.term == last.term {
            try checkWithinTerm(facts, after: last, of: name)
        }
    }

    private func checkWithinTerm(_ facts: Facts, after last: Facts, of name: String) throws(Violation) {
        if let vote = last.vote, facts.vote != vote {
            throw Violation(
                "\(name) changed its vote in term \(facts.term) from \(vote) to \(facts.vote?.description ?? "none")")
        }
        // Leader Append-Only (thesis figure 3.2).
        if last.isLeader, facts.keptLog < facts.lastLog {
            throw Violation(
                "\(name) leads term \(facts.term) and changed its log behind index \(facts.keptLog), which ended at \(facts.lastLog)"
            )
        }
    }
}

/// The log of one node as the checks saw it last.
struct ObservedLog {
    /// The terms of its entries; `terms[0]` is that of index 1. 0 where a snapshot has taken the place of what was never seen.
    private(set) var terms: [Term] = []
    /// The last applied index that was compared.
    var applied: LogIndex = 0

    /// The change of a log since the last look.
    struct News {
        /// The last index up to which the log is unchanged.
        let kept: LogIndex
        /// The number of entries that went.
        let removed: Int
        /// The indexes that hold entries it did not have.
        let added: ClosedRange<LogIndex>?
    }

    /// - Complexity: O(entries that are new)
    mutating func takeNews(of log: RaftLog) -> News {
        let before = terms.count
        let last = log.lastIndex
        // What a snapshot has taken the place of was seen by whoever made it.
        let base = log.base.index
        if terms.count < Int(base) { terms += Array(repeating: 0, count: Int(base) - terms.count) }
        if terms.count > Int(last) { terms.removeLast(terms.count - Int(last)) }
        var first = last + 1
        while first > base + 1, Int(first) - 2 >= terms.count || terms[Int(first) - 2] != log.term(at: first - 1) {
            first -= 1
        }
        terms.removeLast(terms.count - Int(first - 1))
        let kept = min(before, terms.count)
        if first <= last { for index in first...last { terms.append(log.term(at: index) ?? 0) } }
        return News(kept: LogIndex(kept), removed: before - kept, added: first <= last ? first...last : nil)
    }
}
