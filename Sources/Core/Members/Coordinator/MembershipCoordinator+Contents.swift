import Bytes
import PeerProtocol
public import Raft
import StateMachine

/// The check before a voter's disk is removed: a majority of the remaining voters must have the contents of all heaps.
struct CopyCheck {
    /// The time that members have to fetch what they lack. The rejection must come before `raftctl` asks the next
    /// node, which it does after three seconds.
    static let timeoutMilliseconds: UInt64 = 2_000
    /// The time between two inventory requests.
    static let pauseMilliseconds: UInt64 = 50
    /// Once a majority lacks at most this many bytes, uploads wait until the check ends.
    static let fenceBytes: UInt64 = 32 << 20

    /// Inventories that were requested before this time do not count.
    let start: Instant
    var nextRequest = Instant.zero
    /// No upload is logged after this index, so that none falls between the inventories and the change.
    var fence: LogIndex?

    var deadline: Instant { start.advanced(byMilliseconds: Self.timeoutMilliseconds) }
}

// The checks that a change of the voters leaves heap contents and archived conversations on a majority.
extension MembershipCoordinator {
    /// True while a copy check holds back uploads. After the change, the new voters must acknowledge them.
    public var isFencingUploads: Bool { current?.copyCheck?.fence != nil }

    /// Continues the copy check of the current change, and rejects the change if the check times out.
    /// - Returns: true if the change may be made now.
    func areCopiesSafe(without name: String, in next: Configuration, _ view: View) -> Bool {
        guard let change = current, !change.request.losesCopies, mayHaveContents(view),
            next.voters.count < view.members.voters.count
        else {
            current?.copyCheck = nil
            return true
        }
        var check = change.copyCheck ?? CopyCheck(start: view.now)
        func hasMajority(lackingAtMost bytes: UInt64) -> Bool {
            next.voters.count { missingBytes(of: $0, check, view) ?? .max <= bytes } >= next.quorum
        }
        if check.fence == nil, hasMajority(lackingAtMost: CopyCheck.fenceBytes) {
            check.fence = view.raft.log.lastIndex
        }
        if hasMajority(lackingAtMost: 0) {
            current?.copyCheck = nil
            return true
        }
        if view.now >= check.nextRequest {
            check.nextRequest = view.now.advanced(byMilliseconds: CopyCheck.pauseMilliseconds)
            outputs += next.voters.map { .requestInventory(of: $0, everyMilliseconds: 0) }
        }
        current?.copyCheck = check
        if view.now >= check.deadline { refuseChange(.conflict, rejection(of: name, next, check, view), view) }
        return false
    }

    /// The bytes that a member lacks of the contents up to the fence; `nil` if it has not reported them.
    private func missingBytes(of member: Member, _ check: CopyCheck, _ view: View) -> UInt64? {
        guard case .inventory(let applied, let missing) = view.inventory(member, check.start),
            applied >= check.fence ?? 0
        else { return nil }
        return missing
    }

    private func rejection(of name: String, _ next: Configuration, _ check: CopyCheck, _ view: View) -> String {
        let reasons = next.voters.compactMap { voter -> String? in
            guard let bytes = missingBytes(of: voter, check, view) else { return "\(voter.name) does not respond" }
            return bytes == 0 ? nil : "\(voter.name) lacks \(Printable.size(bytes))"
        }
        let archived = view.state.value.contents.packCount > 0 ? " and archived conversations" : ""
        return """
            without \(name), no majority would have the contents of all heaps\(archived): \
            \(reasons.joined(separator: ", ")). Retry when raftctl status shows none missing, or use --lose-copies \
            ("lose_copies": true) to proceed without them
            """
    }

    /// True if heaps have contents, or may have them once the whole log is applied.
    private func mayHaveContents(_ view: View) -> Bool {
        view.state.value.contents.heaps.count > 0
            || stride(from: view.state.value.lastApplied + 1, through: view.raft.log.lastIndex, by: 1).contains {
                index in
                guard let entry = view.raft.log.entry(at: index) else { return true }
                return entry.kind == .command
                    // discarded: an invalid command has no contents
                    && (try? Command.decode(payload: entry.payload))?.operation.isUpload == true
            }
    }

    // MARK: Promotions

    /// Tells the engine which learners not to promote yet: a majority of the next voters must have every pack.
    /// - Parameters:
    ///   - lastPack: the index of the last entry that added a pack; `nil` if there are no packs.
    ///   - lostBytes: the size of the chunks that no member has. They do not count, or they would prevent every promotion.
    public func checkPromotions(lastPack: LogIndex?, lostBytes: Int, _ view: View) {
        let start = promotionCheckStart ?? view.now
        promotionCheckStart = start
        guard let lastPack else { return outputs.append(.withholdPromotion([])) }
        func hasAllPacks(_ member: Member) -> Bool {
            guard case .inventory(let applied, let missing) = view.inventory(member, start) else { return false }
            return missing <= lostBytes && applied >= lastPack
        }
        let members = view.members.members.filter { !$0.isLearner || $0.isToBePromoted }
        let interval = view.raft.settings.heartbeatIntervalMilliseconds / 2
        outputs += members.map { .requestInventory(of: $0, everyMilliseconds: interval) }
        let held = members.map(\.number).filter { number in
            guard let next = view.members.promoting(number) else { return false }
            return next.voters.count(where: hasAllPacks) < next.quorum
        }
        outputs.append(.withholdPromotion(held))
    }

    /// This node does not lead, or has no learner to promote.
    public func endPromotionCheck() { promotionCheckStart = nil }
}
