import Bytes
import PeerProtocol
import Raft
import StateMachine

/// The check before a voter's disk is taken out: a majority of the voters that stay must have the contents of all heaps.
struct CopyCheck {
    /// The time for which the members may still fetch, and that between two questions, in milliseconds.
    /// The refusal must come before `raftctl` asks the next node, which it does after three seconds.
    static let timeoutMilliseconds: UInt64 = 2_000
    static let pauseMilliseconds: UInt64 = 50
    /// With no more than this missing, uploads wait: the rest takes a moment.
    static let lastBytes: UInt64 = 32 << 20

    /// Inventories that were requested earlier do not count.
    let start: Instant
    var nextQuestion = Instant.zero
    /// The end of the log from which on no upload is logged, so that none falls between the answers and the change.
    var fence: LogIndex?

    var deadline: Instant { start.advanced(byMilliseconds: Self.timeoutMilliseconds) }
}

extension Replica {
    /// The bytes that a member lacks of the contents up to the fence; `nil` if it has not told.
    private func lack(of member: Member, in check: CopyCheck) -> UInt64? {
        guard case .inventory(let applied, let missing) = inventory(of: member, requestedSince: check.start),
            applied >= check.fence ?? 0
        else { return nil }
        return missing
    }

    /// Goes on with the check for the change under way, and refuses that when the time is over.
    /// - Returns: true if the change may be made now.
    func areCopiesSafe(without name: String, in next: Configuration, now: Instant) -> Bool {
        guard let change = membership.current, !change.request.losesCopies, mayHaveContents,
            next.voters.count < raft.configuration.voters.count
        else {
            membership.current?.copyCheck = nil
            return true
        }
        var check = change.copyCheck ?? CopyCheck(start: now)
        func hasMajority(lackingAtMost bytes: UInt64) -> Bool {
            next.voters.count { lack(of: $0, in: check) ?? .max <= bytes } >= next.quorum
        }
        if check.fence == nil, hasMajority(lackingAtMost: CopyCheck.lastBytes) { check.fence = raft.log.lastIndex }
        if hasMajority(lackingAtMost: 0) {
            membership.current?.copyCheck = nil
            return true
        }
        if now >= check.nextQuestion {
            check.nextQuestion = now.advanced(byMilliseconds: CopyCheck.pauseMilliseconds)
            for voter in next.voters { requestInventory(of: voter, everyMilliseconds: 0, now: now) }
        }
        membership.current?.copyCheck = check
        if now >= check.deadline { refuseChange(.conflict, lackOfCopies(check, without: name, in: next), now: now) }
        return false
    }

    private func lackOfCopies(_ check: CopyCheck, without name: String, in next: Configuration) -> String {
        let reasons = next.voters.filter { lack(of: $0, in: check) != 0 }.map { voter in
            "\(voter.name) \(lack(of: voter, in: check).map { "lacks \(Printable.size($0))" } ?? "does not respond")"
        }
        let archived = stateMachine.contents.packCount > 0 ? " and archived conversations" : ""
        return """
            without \(name), no majority would have the contents of all heaps\(archived): \(reasons.joined(separator: ", ")). \
            Retry when raftctl status shows none missing, or use --lose-copies ("lose_copies": true) to proceed \
            without them
            """
    }

    /// True if heaps have contents, or may have once the whole log is applied.
    private var mayHaveContents: Bool {
        stateMachine.contents.heaps.count > 0
            || stride(from: stateMachine.lastApplied + 1, through: raft.log.lastIndex, by: 1).contains { index in
                guard let entry = raft.log.entry(at: index) else { return true }
                return entry.kind == .command
                    // discarded: what is no command has no contents
                    && (try? Command.decode(payload: entry.payload))?.operation.isUpload == true
            }
    }

    /// True while this leader logs no uploads. Behind the change they are judged by the new voters.
    var isFencingUploads: Bool { membership.current?.copyCheck?.fence != nil || raft.isProvingQuorum }
}

extension Operation {
    var isUpload: Bool {
        switch contentsCommand {
        case .put, .archive: true
        default: false
        }
    }
}
