import Formation
import PeerProtocol
import Raft
import Testing

/// A node with `--join` takes the list of a member that still forms for its own.
@Suite struct AdoptionTests {
    private static let seed = Identity(nodeID: "a", instance: InstanceID(high: 1, low: 1))
    private static let newcomer = Identity(nodeID: "c", instance: InstanceID(high: 1, low: 3))

    private static func adopted(
        _ list: String, address: String = "c:7", listed: String? = nil
    ) -> [String]? {
        let response = HelloResponse(
            address: "a:7", isAddressExplicit: false, peers: FormationWorld.peers(list),
            standing: .empty(isSameMembers: false))
        return Formation(
            adopting: response, of: seed, at: "A:7", by: newcomer, address: address, isAddressExplicit: false,
            listed: listed
        )?.peers.map(\.description)
    }

    @Test func whoStandsInTheListHasTheSameMembers() {
        #expect(Self.adopted("b@B:7 c@C:7") == ["a@A:7", "b@B:7"])
        #expect(Self.adopted("B:7 C:7", address: "C:7") == ["a@A:7", "B:7"])
        #expect(Self.adopted("B:7 C:7", listed: "C:7") == ["a@A:7", "B:7"], "the seed has asked it there")
        // The seed may stand in its own list, and not know it yet.
        #expect(Self.adopted("A:7 b@B:7 c@C:7") == ["a@A:7", "b@B:7"])
    }

    @Test func whoDoesNotStandInTheListFormsNothing() {
        #expect(Self.adopted("b@B:7 d@D:7") == nil)
        #expect(Self.adopted("B:7 D:7") == nil)
        #expect(Self.adopted("") == nil)
        #expect(Self.adopted("b@c:7 c@C:7") == nil, "its own address is another's")
    }

    /// By the list that it has taken it is one of those who form.
    @Test func theNewcomerCounts() throws {
        var world = FormationWorld(
            [("a", "a:7", "b@B:7 c@C:7"), ("b", "b:7", "a@A:7 c@C:7")], places: ["A:7": 0, "B:7": 1, "C:7": 2])
        let knock = Hello(address: "c:7", isAddressExplicit: false, recipientAddress: "A:7", peers: [])
        let answer = world.nodes[0].answer(knock, from: Self.newcomer)
        #expect(world.nodes[0].state == .gathering(awaited: 2))
        let adopted = Formation(
            adopting: answer, of: world.nodes[0].identity, at: "A:7", by: Self.newcomer, address: "c:7",
            isAddressExplicit: false, listed: nil)
        world.nodes.append(try #require(adopted))
        world.askAll(rounds: 2)
        let members = ["a@A:7#1", "b@B:7#2", "c@C:7#3"]
        #expect(world.members(0) == members)
        #expect(world.members(2) == members)
    }
}
