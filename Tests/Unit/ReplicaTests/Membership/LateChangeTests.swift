import Links
import PeerProtocol
import Raft
import Replica
import StateMachine
import Testing
import Tiers

@testable import Simulation

/// The narrow windows in which a request could outlive its answer, which ``AdminOutcomeTests`` rarely draws.
@Suite struct LateChangeTests {
    private let simulation: Simulation
    private let leader: Int
    private let entry: Int
    private let subject: SimulatedNode

    init() throws {
        simulation = try Simulation.founded(by: 5, of: 5)
        simulation.network.settings.administrationTimeoutMicroseconds = 1_000 * PeerTimeouts.administrationMilliseconds
        simulation.run(forMilliseconds: 1_000)
        let roles = try simulation.roles()
        leader = roles.leader
        entry = roles.followers[0]
        subject = simulation.nodes[roles.followers[1]]
    }

    private var leave: AdminRequest { .leave(nodeID: subject.nodeID) }

    private func isMemberLater() -> Bool {
        simulation.run(forMilliseconds: 12_000)
        return simulation.violation == nil && simulation.committed.member(named: subject.nodeID) != nil
    }

    private func code(of id: UInt64) -> AdminRefusal.Code? {
        if case .refused(let refusal)? = simulation.adminAnswers[id] { refusal.code } else { nil }
    }

    private func leaveAndJoin() throws {
        try simulation.change(leave, at: leader)
        try simulation.change(.join(subject), at: leader)
    }

    @Test(.slow) func aLeaveWithANumberSparesALaterMember() throws {
        let number = simulation.committed.member(named: subject.nodeID)?.number
        try leaveAndJoin()
        simulation.run(forMilliseconds: 3_000)
        let late = AdminRequest.leave(nodeID: subject.nodeID, member: number)
        for place in [entry, leader] { #expect(try simulation.refusal(of: late, at: place).code == .conflict) }
        #expect(isMemberLater())
        let present = simulation.committed.member(named: subject.nodeID)?.number
        try simulation.change(.leave(nodeID: subject.nodeID, member: present), at: entry)
        #expect(!isMemberLater())
    }

    @Test(.slow, arguments: [0, 5_000] as [UInt64]) func aRequestThatHasWaitedThroughAStallIsRejected(delay: UInt64)
        throws
    {
        simulation.pause(entry)
        let id = simulation.administer(leave, at: entry, readAfter: delay)
        simulation.run(forMilliseconds: 1_000)
        simulation.resume(entry)
        #expect(isMemberLater() && code(of: id) == .unavailable)
        try simulation.change(leave, at: entry)
    }

    @Test(.slow) func aRequestOutlastsAShorterPause() throws {
        simulation.pause(entry)
        let id = simulation.administer(leave, at: entry)
        simulation.run(forMilliseconds: 900)
        simulation.resume(entry)
        #expect(!isMemberLater() && simulation.adminAnswers[id] == .done)
    }

    @Test(.slow, arguments: [false, true]) func aLeaderThatResumesRejectsAForwardedRequest(isProving: Bool) throws {
        let replica = try simulation.replica(leader)
        // The stall is only reported, since a real one would cost the leader its office.
        let stall = { [simulation, leader] in
            simulation.deliver(.resumed, to: leader, boot: simulation.nodes[leader].boot)
        }
        if !isProving { stall() }
        let id = simulation.administer(leave, at: entry)
        if isProving {
            try simulation.wait { replica.raft.isProvingQuorum }
            stall()
        }
        #expect(isMemberLater() && code(of: id) == .unavailable)
    }

    @Test(.slow) func aNodeThatResumesAsksNoOtherLeader() throws {
        simulation.pause(leader)
        let id = simulation.administer(leave, at: entry)
        simulation.run(forMicroseconds: 100)
        simulation.pause(entry)
        simulation.run(forMilliseconds: 3_000)
        simulation.resume(entry)
        #expect(isMemberLater() && code(of: id) == .timeout)
    }

    @Test(.slow) func aChangeThatWasMadeDuringAStallIsReportedAsDone() throws {
        let id = simulation.administer(leave, at: entry)
        simulation.run(forMicroseconds: 100)
        simulation.pause(entry)
        simulation.run(forMilliseconds: 1_000)
        simulation.resume(entry)
        #expect(!isMemberLater() && simulation.adminAnswers[id] == .done)
    }

    @Test(.slow) func aLeaderThatResumesBeginsNothingForAClientThatHasGone() throws {
        simulation.pause(leader)
        let id = simulation.administer(leave, at: entry)
        simulation.run(forMilliseconds: 20)
        simulation.abandon(id, at: entry)
        simulation.run(forMilliseconds: 20)
        simulation.resume(leader)
        #expect(isMemberLater())
    }

    @Test(.slow) func aNodeThatResumesForwardsNothingForAClientThatHasGone() throws {
        simulation.pause(leader)
        let id = simulation.administer(leave, at: entry)
        simulation.run(forMicroseconds: 100)
        simulation.pause(entry)
        simulation.abandon(id, at: entry)
        try simulation.wait { simulation.leader?.isPaused == false }
        simulation.run(forMilliseconds: 200)
        var isForwarded = false
        simulation.network.losesRequest = { request, _, _ in
            if case .administer = request.body { isForwarded = true }
            return false
        }
        simulation.resume(entry)
        #expect(isMemberLater() && !isForwarded)
    }

    @Test(.slow) func anEqualRequestOutlastsTheWithdrawalOfAnother() throws {
        simulation.pause(leader)
        let ids = (0..<2).map { _ in simulation.administer(leave, at: entry) }
        simulation.run(forMilliseconds: 20)
        simulation.abandon(ids[0], at: entry)
        simulation.run(forMilliseconds: 20)
        simulation.resume(leader)
        #expect(!isMemberLater() && simulation.adminAnswers[ids[1]] == .done)
    }

    @Test(.slow) func aChangeThatEndsDuringItsProofIsCancelled() throws {
        let id = simulation.administer(leave, at: leader)
        let replica = try simulation.replica(leader)
        try simulation.wait { replica.raft.isProvingQuorum }
        simulation.abandon(id, at: leader)
        #expect(isMemberLater())
    }

    @Test(.slow) func aTransferWhoseTargetWasToldHasAnUnknownOutcome() throws {
        simulation.network.losesRequest = { [simulation, subject] request, _, _ in
            if request.body == .timeoutNow { simulation.pause(subject.place) }
            return false
        }
        #expect(try simulation.refusal(of: .transfer(to: subject.nodeID), at: leader).code == .timeout)
    }

    @Test(.slow) func aTransferWhoseTargetWasNotToldFailsForCertain() throws {
        let term = try simulation.replica(leader).raft.currentTerm
        simulation.pause(subject.place)
        #expect(try simulation.refusal(of: .transfer(to: subject.nodeID), at: leader).code == .unavailable)
        simulation.resume(subject.place)
        simulation.run(forMilliseconds: 3_000)
        #expect(try simulation.replica(leader).raft.currentTerm == term)
    }

    @Test(.slow) func aRejectionAfterAnInterruptedAttemptIsNoDefiniteFailure() throws {
        simulation.pause(leader)
        let id = simulation.administer(.join(nodeID: "n9", address: "nowhere:1", asLearner: false), at: entry)
        try simulation.wait { simulation.adminAnswers[id] != nil }
        #expect(code(of: id) == .timeout)
    }
}
