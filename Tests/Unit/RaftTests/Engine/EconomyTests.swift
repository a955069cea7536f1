import Testing

@testable import Raft

/// The messages and the memory that the engine saves.
@Suite struct EconomyTests {
    private func leader(size: Int = 3, settings: RaftSettings = EngineScript.defaultSettings) -> Peer {
        var peer = Peer(size: size, settings: settings)
        peer.becomeLeader(by: Array(2...Member.Number(size / 2 + 1)))
        for member in 2...Member.Number(size) { peer.acknowledge(1, by: member) }
        return peer
    }

    /// - Returns: the reads that the responses to the current round confirm.
    @discardableResult
    private func respond(_ peer: inout Peer, _ members: Member.Number...) -> [UInt64] {
        let response = HeartbeatResponse(round: peer.raft.readRounds.current, isAccepted: true)
        return members.flatMap { peer.answer(.heartbeat(response), by: $0, term: 1).reads.map(\.id) }
    }

    @Test func aReadAsksOnlyTheFastestMajority() {
        var peer = leader(size: 5)
        respond(&peer, 5, 3, 2, 4)
        for id in UInt64(1)...3 {
            #expect(peer.step(.read(id: id)).heartbeats.map(\.to) == [3, 5])
            #expect(respond(&peer, 3).isEmpty)
            #expect(respond(&peer, 5) == [id])
        }
        peer.wait(100)
        #expect(peer.step(.tick).heartbeats.count == 4)
    }

    @Test func aStalledFollowerDelaysOneRoundByAMillisecond() {
        var peer = leader()
        respond(&peer, 2, 3)
        #expect(peer.step(.read(id: 1)).deadline == peer.now.advanced(byMilliseconds: 1))
        peer.step(.read(id: 2))
        peer.wait(1)
        #expect(peer.step(.tick).heartbeats.map(\.to) == [2, 3])
        #expect(respond(&peer, 3) == [1, 2])
        #expect(peer.step(.read(id: 3)).heartbeats.map(\.to) == [3])
    }

    @Test(arguments: ["slow", "distant", "requested"]) func aReadAsksAllMembers(reason: String) {
        var peer = leader()
        if reason == "slow" { peer.wait(1) }
        if reason == "distant" { peer.step(.roundTrips(RoundTrips(longest: 40))) }
        respond(&peer, 2, 3)
        #expect(peer.step(.read(id: 1, asksAll: reason == "requested")).heartbeats.map(\.to) == [2, 3])
    }

    @Test(arguments: [false, true]) func entriesStayInMemoryWhileAReachableFollowerLacksThem(isSilent: Bool) {
        var settings = EngineScript.defaultSettings
        settings.windowBytes = 8000
        settings.replicatedWindowBytes = 2000
        var peer = leader(settings: settings)
        peer.step(.propose(Array(repeating: Array(repeating: 0, count: 968), count: 10)))
        peer.acknowledge(11, by: 2)
        #expect(peer.raft.log.windowByteCount == 8000)
        if isSilent { peer.wait(peer.raft.silenceMilliseconds) }
        peer.acknowledge(11, by: isSilent ? 2 : 3)
        #expect(peer.raft.log.windowByteCount == 2000)
    }
}
