import Raft
import Testing

@Suite struct SlowLinkRulesTests {
    private func leader() -> Peer {
        var settings = EngineScript.defaultSettings
        settings.commitNoticeMilliseconds = RaftSettings().commitNoticeMilliseconds
        var peer = Peer(settings: settings)
        peer.becomeLeader()
        for number in [2, 3] as [Member.Number] { _ = peer.acknowledge(peer.raft.log.lastIndex, by: number) }
        return peer
    }

    @Test(arguments: [false, true]) func onlyAFailureOfTheLogConnectionResendsEntries(isLog: Bool) {
        var peer = leader()
        _ = peer.step(.propose([[1]]))
        _ = peer.step(isLog ? .unreachable(2) : .requestFailed(2))
        let ready = peer.answer(.heartbeat(HeartbeatResponse(round: 1, isAccepted: true)), by: 2, term: 1)
        #expect(ready.appends.contains { $0.to == 2 && !$0.append.entries.isEmpty } == isLog)
    }

    @Test func aCommitIsAnnouncedAtOnceToAMemberThatWaitsAndAfterAPauseToTheOthers() {
        var peer = leader()
        #expect(peer.step(.commitAwaited(by: EngineNode.identity(2).instance)).appends.map(\.to) == [2])
        peer.wait(peer.raft.settings.commitNoticeMilliseconds)
        let notices = peer.step(.tick).appends
        #expect(notices.map(\.to) == [3] && notices.first?.append.leaderCommit == peer.raft.log.lastIndex)
        #expect(peer.step(.tick).appends.isEmpty)
    }

    @Test func aProbeCarriesNoLargeEntry() {
        var peer = leader()
        _ = peer.step(.propose([Array(repeating: 0, count: 20_000)]))
        _ = peer.step(.unreachable(2))
        let probe = peer.answer(.heartbeat(HeartbeatResponse(round: 1, isAccepted: true)), by: 2, term: 1)
        #expect(probe.appends.map(\.append.entries.count) == [0])
        #expect(peer.acknowledge(peer.raft.log.lastIndex - 1, by: 2).appends.map(\.append.entries.count) == [1])
    }
}
