import Testing

@testable import Raft

/// A disk that forgets what it had synced, on both sides of a heartbeat.
@Suite struct LostEntriesTests {
    private func view(match: LogPosition, committed: LogPosition) -> LeaderView {
        LeaderView(match: match, committed: committed, faultTolerance: 1)
    }

    private func heartbeat(_ peer: inout Peer, _ view: LeaderView, commit: LogIndex, term: Term = 2)
        -> HeartbeatResponse?
    {
        let heartbeat = Heartbeat(leaderCommit: commit, round: 1, view: view)
        guard case .heartbeat(let answer) = peer.ask(.heartbeat(heartbeat), by: 2, term: term)?.body else { return nil }
        return answer
    }

    @Test("A follower that lacks what is counted for it says where its log ends, and commits nothing")
    func followerChecks() {
        let end = LogPosition(index: 3, term: 1)
        for match in [LogPosition(index: 5, term: 1), LogPosition(index: 3, term: 2)] {
            var peer = Peer(terms: [1, 1, 1])
            let answer = heartbeat(&peer, view(match: match, committed: match), commit: 3)
            #expect(answer?.lastLog == end, "match \(match)")
            #expect(peer.raft.commitIndex == 0)
            #expect(peer.raft.isMissingEntries)
        }
        var level = Peer(terms: [1, 1, 1])
        #expect(heartbeat(&level, view(match: end, committed: end), commit: 3)?.lastLog == nil)
        #expect(level.raft.commitIndex == 3)
        #expect(!level.raft.isMissingEntries)
    }

    @Test("It is level again when it has committed what was committed then")
    func followerCatchesUp() {
        var peer = Peer(terms: [1, 1, 1])
        let committed = LogPosition(index: 4, term: 1)
        _ = heartbeat(&peer, view(match: LogPosition(index: 5, term: 1), committed: committed), commit: 4)
        peer.append([Peer.entry(4, 1)], after: LogPosition(index: 3, term: 1), commit: 3, term: 2)
        #expect(peer.raft.isMissingEntries)
        peer.append(after: committed, commit: 4, term: 2)
        #expect(!peer.raft.isMissingEntries)
    }

    @Test("Who has heard of a committed entry neither votes for a log that ends before it nor stands with one")
    func remembersCommitted() {
        var peer = Peer(terms: [1, 1])
        let committed = LogPosition(index: 5, term: 1)
        _ = heartbeat(&peer, view(match: .zero, committed: committed), commit: 0)
        peer.wait(300)
        #expect(peer.requestVote(by: 3, term: 3, last: LogPosition(index: 4, term: 1)) == false)
        #expect(peer.requestVote(by: 3, term: 3, last: LogPosition(index: 4, term: 1), isPreVote: true) == false)
        peer.wait(300)
        #expect(peer.step(.tick).voteRequests.isEmpty)
        #expect(peer.raft.missingCommitted == committed)
        #expect(peer.requestVote(by: 3, term: 4, last: committed) == true)
    }

    @Test("The leader counts the member anew from where its log ends, tells of it once, and takes no commitment back")
    func leaderCountsAnew() {
        var peer = Peer()
        peer.becomeLeader()
        peer.step(.propose([Array("a".utf8), Array("b".utf8)]))
        peer.acknowledge(3, by: 2)
        #expect(peer.raft.commitIndex == 3)
        peer.wait(100)
        let round = peer.step(.tick).heartbeats.first?.heartbeat.round ?? 0
        let end = LogPosition(index: 1, term: 1)
        let loss = RaftResponse.Body.heartbeat(HeartbeatResponse(round: round, isAccepted: true, lastLog: end))
        let ready = peer.answer(loss, by: 2, term: 1)
        #expect(ready.lostEntries.map(\.member) == [2])
        #expect(ready.lostEntries.map(\.1) == [LostEntries(lastLog: end, match: LogPosition(index: 3, term: 1))])
        #expect(ready.appends.map(\.append.previous) == [end])
        #expect(peer.raft.commitIndex == 3)
        #expect(peer.raft.progress.first?.matchIndex == 0)
        // The same again, late: it was known, and the member has what it was sent since.
        peer.acknowledge(3, by: 2)
        #expect(peer.answer(loss, by: 2, term: 1).lostEntries.isEmpty)
        #expect(peer.raft.progress.first?.matchIndex == 3)
    }

    @Test("Who was silent gets a bare sign of life first, which commits nothing")
    func bareHeartbeat() throws {
        var peer = Peer()
        peer.becomeLeader()
        for member in [2, 3] as [Member.Number] { peer.acknowledge(1, by: member) }
        for _ in 1...5 {
            peer.wait(100)
            peer.answer(.heartbeat(HeartbeatResponse(round: 1, isAccepted: true)), by: 2, term: 1)
            peer.step(.tick)
        }
        peer.wait(100)
        let beats = peer.step(.tick).heartbeats.map(\.heartbeat)
        #expect(beats.map(\.leaderCommit) == [1, 0])
        #expect(beats.map { $0.view == nil } == [false, true])
    }

    @Test("Fault tolerance is what the voters that answer have more than a majority, and a follower repeats it")
    func faultTolerance() {
        var peer = Peer()
        #expect(peer.raft.faultTolerance(now: peer.now) == 0)
        peer.becomeLeader()
        #expect(peer.raft.faultTolerance(now: peer.now) == 0, "nobody has answered yet")
        for member in [2, 3] as [Member.Number] {
            peer.answer(.heartbeat(HeartbeatResponse(round: 1, isAccepted: true)), by: member, term: 1)
        }
        #expect(peer.raft.faultTolerance(now: peer.now) == 1)
        peer.wait(500)
        peer.answer(.heartbeat(HeartbeatResponse(round: 1, isAccepted: true)), by: 2, term: 1)
        #expect(peer.raft.faultTolerance(now: peer.now) == 0)

        var follower = Peer(terms: [1])
        _ = heartbeat(&follower, view(match: .zero, committed: .zero), commit: 0)
        #expect(follower.raft.faultTolerance(now: follower.now) == 1)
        follower.timeOut()
        #expect(follower.raft.faultTolerance(now: follower.now) == 0)
    }
}
