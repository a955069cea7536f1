import Raft
import Testing

@testable import Links

@Suite struct SuccessionTests {
    /// The seconds at which a leader resigns.
    private func resignations(
        within seconds: UInt64, term: (UInt64) -> Term = { _ in 1 }, for failure: (UInt64) -> Succession.Failure?
    ) -> [UInt64] {
        var succession = Succession(PeerTimeouts(RaftSettings(), requestMilliseconds: 1_500))
        return (0...seconds).filter {
            succession.takeResignation(for: failure($0), in: term($0), now: .zero.advanced(byMilliseconds: $0 * 1000))
        }
    }

    @Test func anUnknownCauseTakesLongerAndIsRetriedLater() {
        #expect(resignations(within: 10, for: { _ in .unreachable }) == [2, 7])
        #expect(resignations(within: 70, for: { _ in .disconnected }) == [2, 62])
        #expect(resignations(within: 70, for: { _ in .stalled }) == [6, 66])
    }

    @Test func aFailureMustLastWithinOneTerm() {
        #expect(resignations(within: 30, for: { $0 % 3 == 0 ? nil : .unreachable }).isEmpty)
        #expect(resignations(within: 30, term: { $0 / 2 }, for: { _ in .unreachable }).isEmpty)
    }

    @Test func onlyACheckClearsAFailedCheck() {
        var health = LinkHealth()
        let later = Instant.zero.advanced(byMilliseconds: 3_000)
        health.pingEnded(failure: nil, now: .zero)
        let begun = [health.beginCheck(now: .zero), health.beginCheck(now: .zero)]
        #expect(begun == [true, false])
        health.checkEnded(failure: "timeout", now: .zero)
        health.pingEnded(failure: nil, now: later)
        #expect(health.lastingFailure(now: .zero) == nil && health.lastingFailure(now: later) != nil)
        health.checkEnded(failure: nil, now: later)
        #expect(!health.isFailing && health.hasPassedCheck(now: later))
        #expect(!health.hasPassedCheck(now: later.advanced(byMilliseconds: 3_000)))
    }

    @Test func anObstacleLastsUntilSomethingCommits() {
        var confirmation = Confirmation()
        let committed = LogPosition(index: 5, term: 1)
        confirmation.note(LeaderView(match: .zero, committed: committed, faultTolerance: 0, obstacle: "no space"))
        #expect(confirmation.obstruction(leader: nil, now: .zero)?.hasSuffix("no space") == true)
        let cleared = [confirmation.moved(to: 5), confirmation.moved(to: 6)]
        #expect(cleared == [false, true] && confirmation.obstacle == nil)
    }
}
