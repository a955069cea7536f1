import Bytes
import Formation
import PeerProtocol
import Raft
import Testing
import Tiers

/// One `--peers` for all nodes: each stands in its own list, and finds out which entry is itself.
@Suite struct OwnEntryTests {
    private static let places = ["A:7": 0, "B:7": 1, "C:7": 2]
    private static let members = ["a@A:7#1", "b@B:7#2", "c@C:7#3"]

    private static func world(_ lists: [String], explicit: Bool = false, places: [String: Int] = places)
        -> FormationWorld
    {
        let addresses = explicit ? ["A:7!", "B:7!", "C:7!"] : ["a:7", "b:7", "c:7"]
        return FormationWorld(
            (0..<3).map { (id: ["a", "b", "c"][$0], address: addresses[$0], peers: lists[$0]) }, places: places)
    }

    /// Answers overtake each other and get lost; at no time does anybody stand for election with a member too many.
    @Test(.slow, arguments: [false, true])
    func threeNodesFormByOneList(canReachThemselves: Bool) {
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededRandom(seed: seed)
            var world = Self.world(Array(repeating: "A:7 B:7 C:7", count: 3))
            world.canReachThemselves = canReachThemselves
            var underWay: [(question: FormationWorld.Question, answer: (HelloResponse, Identity)?)] = []
            for _ in 0..<40 {
                guard let question = world.questions.randomElement(using: &random) else { continue }
                underWay.append((question, random.next() % 4 == 0 ? nil : world.answer(to: question)))
                guard random.next() % 2 == 0 else { continue }
                let next = underWay.remove(at: Int(random.next() % UInt64(underWay.count)))
                world.deliver(next.answer, to: next.question)
                for place in 0..<3 { #expect(world.members(place)?.count ?? 3 == 3, "seed \(seed)") }
            }
            world.askAll(rounds: 3)
            for place in 0..<3 {
                #expect(world.members(place) == Self.members, "seed \(seed)")
            }
        }
    }

    /// Each operator writes his own addresses, and everybody stands in each list.
    @Test func threeNodesFormByThreeListsWithThemselves() {
        let places = Self.places.merging(["10.1:7": 0, "10.2:7": 1, "10.3:7": 2, "x:1": 0, "x:2": 1, "x:3": 2]) { $1 }
        let world = Self.world(["A:7 B:7 C:7", "10.1:7 10.2:7 10.3:7", "x:1 x:2 x:3"], places: places)
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededRandom(seed: seed)
            var world = world
            for question in world.questions.shuffled(using: &random) {
                world.ask(question)
                for place in 0..<3 { #expect(world.members(place)?.count ?? 3 == 3, "seed \(seed)") }
            }
            world.askAll(rounds: 2)
            for place in 0..<3 { #expect(world.members(place)?.count == 3, "seed \(seed)") }
        }
    }

    /// Lists with and without the node itself are the same members.
    @Test func theOwnEntryIsNoDifference() {
        var world = Self.world(["A:7 B:7 C:7", "a@A:7 c@C:7", "A:7 B:7"], explicit: false)
        world.askAll(rounds: 3)
        for place in 0..<3 { #expect(world.members(place) == Self.members) }
    }

    @Test func theOwnEntryIsNotAwaited() {
        var world = FormationWorld([("a", "a:7", "A:7 B:7 C:7 D:7")], places: ["A:7": 0])
        #expect(world.nodes[0].state == .gathering(awaited: 4))
        world.askAll()
        #expect(world.nodes[0].state == .gathering(awaited: 3))
    }

    /// Names that all lead to this machine must not make a cluster of one.
    @Test func onlyOneEntryCanBeThisNode() {
        var world = FormationWorld([("a", "a:7", "B:7 C:7")], places: ["B:7": 0, "C:7": 0])
        world.askAll()
        #expect(world.nodes[0].state == .refused(.listsItself(address: "C:7")))
    }
}
