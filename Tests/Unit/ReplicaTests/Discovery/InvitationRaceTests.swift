import Bytes
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Lone nodes that invite each other while clients write, messages are lost and machines crash.
@Suite struct InvitationRaceTests {
    @Test(.slow, arguments: 1...60 as ClosedRange<UInt64>) func someSeedsLoseNothing(seed: UInt64) throws {
        try race(seed)
    }

    @Test(.extended, arguments: 61...1_000 as ClosedRange<UInt64>) func manyRacesLoseNothing(seed: UInt64) throws {
        try race(seed)
    }

    private func race(_ seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let count = Int.random(in: 2...3, using: &random)
        let simulation = try Simulation.loneNodes(count, seed: seed, waits: seed % 4 != 0)
        if seed % 4 == 0 { simulation.run(forMilliseconds: 495) }
        if seed % 3 == 0 {
            simulation.network.settings.delayMicroseconds = 50...5_000
            simulation.network.settings.answerLossRate = 0.1
            simulation.network.settings.duplicationRate = 0.1
            simulation.network.settings.keepsOrder = false
        }
        var writes: [(id: ClientRequest.ID, place: Int)] = []
        var joins: [(id: UInt64, place: Int, newcomer: Int)] = []
        for step in 0..<8 {
            let place = Int.random(in: 0..<count, using: &random)
            switch step < 2 ? 0 : Int.random(in: 0..<4, using: &random) {
            case 0:
                let newcomer = (place + Int.random(in: 1..<count, using: &random)) % count
                joins.append((simulation.administer(.join(simulation.nodes[newcomer]), at: place), place, newcomer))
            case 1, 2: writes.append((simulation.submit(.put("key-\(writes.count)", "value"), to: place), place))
            default:
                simulation.crash(place)
                simulation.start(place)
            }
            let longest: UInt64 = [200, 2_000, 60_000].randomElement(using: &random) ?? 0
            simulation.run(forMicroseconds: UInt64.random(in: 0...longest, using: &random))
        }
        simulation.network.settings = NetworkSettings()
        simulation.run(forMilliseconds: 12_000)
        try #require(simulation.violation == nil, "\(simulation.troubles)")

        #expect((0..<count).contains(where: simulation.isReady), "seed \(seed): no cluster is left")
        for (number, write) in writes.enumerated() {
            guard case .outcome? = simulation.answers[write.id] else { continue }
            #expect(try simulation.get("key-\(number)", at: write.place) == "value", "seed \(seed): a write is lost")
        }
        for join in joins where simulation.adminAnswers[join.id] == .done {
            let clusters = try [join.place, join.newcomer].map { try simulation.replica($0).raft.clusterID }
            #expect(clusters[0] == clusters[1], "seed \(seed): a node that was added is in another cluster")
        }
    }
}
