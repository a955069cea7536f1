import DataFiles
import PeerProtocol
import Raft

/// The durable state that a node has told others of, or counts on itself: it must be on its disk after a crash (thesis figure 3.1: "updated
/// on stable storage before responding to RPCs").
struct Promises {
    /// The chunks that it has said to hold and not swept since, with the highest sweep under which it did.
    var chunks: [Chunk.ID: UInt64] = [:]
    private var term: Term = 0
    private var vote: (term: Term, candidate: InstanceID)?
    private var persisted = LogPosition.zero
    var persistedIndex: LogIndex { persisted.index }
    /// The last entry that it told the leader to hold.
    private var acknowledged = LogPosition.zero

    mutating func sent(_ request: PeerRequest) {
        switch request.body {
        case .requestVote(let vote):
            guard !vote.isPreVote else { return }
            promise(request.header.term)
            self.vote = (request.header.term, request.header.sender.instance)
        case .appendEntries, .heartbeat, .installSnapshot, .timeoutNow: promise(request.header.term)
        case .hello, .readIndex, .renewLeases, .propose, .administer, .chunks, .leaseTime, .invite, .ping, .suspend,
            .joinCheck, .withdraw:
            break
        }
    }

    mutating func sent(_ response: PeerResponse, by raft: Raft) {
        switch response.body {
        case .requestVote(let answer):
            guard answer.isGranted, !answer.isPreVote else { return }
            promise(response.header.term)
            vote = (response.header.term, response.header.recipient)
        case .appendEntries(.matched(let index)), .installSnapshot(.installed(let index)):
            promise(response.header.term)
            if let term = raft.log.term(at: index), index > acknowledged.index {
                acknowledged = LogPosition(index: index, term: term)
            }
        case .appendEntries(.conflict), .appendEntries(.noSpace): promise(response.header.term)
        case .installSnapshot: break
        case .heartbeat(let answer): if answer.isAccepted { promise(response.header.term) }
        // A bare term promises nothing.
        case .appendEntries(.staleTerm), .hello, .readIndex, .propose, .timeoutNow, .administer, .chunks, .leaseTime,
            .invite, .ping, .joinCheck, .affiliation, .refused:
            break
        }
    }

    /// Voids the promises behind this position: the disk was made to lose those entries.
    mutating func forget(after position: LogPosition) {
        if persisted.index > position.index { persisted = position }
        if acknowledged.index > position.index { acknowledged = position }
    }

    private mutating func promise(_ new: Term) { term = max(term, new) }

    /// - Parameter isInstalling: whether the log in memory begins with a snapshot that is not durable yet.
    mutating func notePersisted(_ raft: Raft, isInstalling: Bool) {
        guard !isInstalling else { return }
        persisted = LogPosition(index: raft.persistedIndex, term: raft.log.term(at: raft.persistedIndex) ?? 0)
        // A later leader has truncated it.
        if !Promises.holds(raft.log, acknowledged) { acknowledged = .zero }
    }

    /// True if an entry is in a log, or in the snapshot that the log begins with.
    private static func holds(_ log: RaftLog, _ position: LogPosition) -> Bool {
        position.index < log.base.index || log.matches(position)
    }

    /// The promise that a node which has just started does not keep; `nil` when it keeps all.
    func broken(by raft: Raft) -> String? {
        broken(by: raft.hardState, last: raft.log.lastPosition) { Promises.holds(raft.log, $0) }
    }

    /// The same of what a disk holds: a hard state, and a log that ends at `last`.
    func broken(by state: HardState, last: LogPosition, holds: (LogPosition) -> Bool) -> String? {
        if !holds(persisted) {
            return "its log was durable up to \(persisted) and now ends at \(last): durable entries are lost"
        }
        if !holds(acknowledged) {
            return
                "it acknowledged \(acknowledged) to the leader and its log now ends at \(last): acknowledged entries are lost"
        }
        if state.currentTerm < term { return "it took part in term \(term) and is back in term \(state.currentTerm)" }
        if let vote, vote.term == state.currentTerm, state.votedFor?.instance != vote.candidate {
            return "it voted for \(vote.candidate) in term \(vote.term) and has forgotten"
        }
        return nil
    }
}

/// The part of a node's log that its disk holds for good, as its process had it confirmed.
struct DurableLog {
    /// Index 1 first; 0 where nothing is known but that a snapshot holds it.
    let terms: [Term]
    /// The last index that is durable.
    let end: LogIndex

    func holds(_ position: LogPosition) -> Bool {
        guard position.index <= end, position.index > 0, Int(position.index) <= terms.count else { return false }
        let term = terms[Int(position.index) - 1]
        return term == 0 || term == position.term
    }
}

/// Acknowledged implies durable on a majority: an entry is committed only once the disks of a majority of the voters hold it
/// (thesis 3.5 and 10.2.1).
struct DurableMajority {
    /// The configuration in force when the entry was committed; either of two when it changed in the same turn.
    let configurations: [Configuration]

    /// - Parameter log: what the disk of an instance holds, also of one that is lost by now.
    func check(_ position: LogPosition, by leader: String, log: (InstanceID) -> DurableLog?) throws(Violation) {
        var counts: [String] = []
        for configuration in configurations {
            let holders = configuration.voters.filter { voter in
                voter.instance.flatMap(log)?.holds(position) ?? false
            }
            if holders.count >= configuration.quorum { return }
            counts.append("\(holders.count) of \(configuration.voters.count) voters")
        }
        throw Violation(
            "\(leader) committed \(position), which is durable on \(counts.joined(separator: ", or ")) alone")
    }
}
