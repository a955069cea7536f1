import Testing

@testable import Raft

/// Members at other addresses, all in one entry.
@Suite struct MovingTests {
    private let three = Configuration(clusterID: Peer.clusterID, members: (1...3).map { EngineCluster.member($0) })

    private func moved(_ addresses: [Member.Number: String]) -> [String]? {
        let known = addresses.reduce(into: [:]) { $0[EngineNode.identity($1.key).instance] = $1.value }
        return three.moving(known)?.members.map(\.address)
    }

    @Test func allMayMoveAtOnceAndSwap() {
        #expect(moved([1: "a:1", 2: "b:1", 3: "c:1"]) == ["a:1", "b:1", "c:1"])
        #expect(moved([1: "n2:1", 2: "n3:1", 3: "n1:1"]) == ["n2:1", "n3:1", "n1:1"])
        #expect(moved([:]) == nil && moved([1: "n1:1"]) == nil)
    }

    @Test func anAddressOfSomebodyWhoStaysIsNotGivenAway() {
        #expect(moved([1: "n2:1"]) == nil)
        #expect(moved([1: "n2:1", 2: "n3:1"]) == nil, "the one is in the way of the other")
        #expect(moved([1: "n2:1", 2: "b:1"]) == ["n2:1", "b:1", "n3:1"])
        #expect(moved([1: "x:1", 2: "x:1", 3: "c:1"]).map { Set($0).count } == 3)
    }
}
