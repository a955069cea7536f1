import Diagnostics
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Large writes, and a member whose disk is slower than the others'.
@Suite struct FlowControlTests {
    private static let valueBytes = 2000

    private static var settings: SimulationSettings {
        var settings = SimulationSettings()
        (settings.replica.maxLagBytes, settings.replica.smallWriteBytes) = (32 << 10, 1 << 10)
        settings.replica.raft.windowBytes = 64 << 10
        settings.replica.raft.maxBytesPerAppend = 4 << 10
        settings.replica.raft.maxInflightBytes = 8 << 10
        settings.network.timeoutMicroseconds = 5_000_000
        return settings
    }

    /// The bytes of the log that a follower lacks.
    private func lag(_ follower: Int, behind leader: Int, _ simulation: Simulation) throws -> Int {
        let (own, others) = (try simulation.replica(follower), try simulation.replica(leader))
        return Int(others.log.bytes(after: min(own.raft.persistedIndex, others.raft.log.lastIndex)))
    }

    /// Writes from so many clients, each of which sends the next when it has its answer. Returns the most bytes that the follower lacked.
    private func load(
        _ simulation: Simulation, clients: Int, milliseconds: Int, leader: Int, follower: Int
    ) throws -> (mostLag: Int, written: Int) {
        let value = String(repeating: "v", count: Self.valueBytes)
        var waiting = (0..<clients).map { simulation.submit(.put("key-\($0)", value), to: leader) }
        var (mostLag, written) = (0, 0)
        for _ in 0..<milliseconds {
            simulation.run(forMilliseconds: 1)
            mostLag = max(mostLag, try lag(follower, behind: leader, simulation))
            for place in waiting.indices {
                guard let answer = simulation.answers[waiting[place]] else { continue }
                guard case .outcome(.put) = answer else { throw Violation("a write fails: \(answer)") }
                written += 1
                waiting[place] = simulation.submit(.put("key-\(place)", value), to: leader)
            }
        }
        return (mostLag, written)
    }

    @Test(.slow) func writersWaitForAFollowerThatIsSlower() throws {
        let simulation = try Simulation.formed(Self.settings)
        let (leader, followers) = try simulation.roles()
        simulation.nodes[followers[0]].diskMicroseconds = 10_000...10_000
        let (mostLag, written) = try load(
            simulation, clients: 20, milliseconds: 3000, leader: leader, follower: followers[0])
        #expect(mostLag < 80 << 10, "it lacked \(mostLag) bytes")
        #expect(written > 400)
        try simulation.converge()
    }

    @Test(.slow, arguments: [false, true]) func aSmallWritePassesLargeOnesThatWait(isForwarded: Bool) throws {
        var settings = Self.settings
        (settings.replica.maxLagBytes, settings.replica.maxBacklogBytes) = (1 << 20, 4 * Self.valueBytes)
        settings.diskMicroseconds = 5_000...5_000
        settings.replica.maxBytesPerForward = 2 * Self.valueBytes
        let simulation = try Simulation.formed(settings)
        let (leader, followers) = try simulation.roles()
        let node = isForwarded ? followers[0] : leader
        let value = String(repeating: "v", count: Self.valueBytes)
        let large = (0..<40).map { simulation.submit(.put("key-\($0)", value), to: node) }
        simulation.run(forMilliseconds: 1)
        try simulation.put("small", "v", at: node)
        let written = { large.count { if case .outcome(.put)? = simulation.answers[$0] { true } else { false } } }
        #expect(written() < 10)
        #expect(simulation.run(withinMilliseconds: 1_000) { written() == large.count })
    }

    /// It confirms nothing for seconds: whoever waited for it would wait for ever.
    @Test(.slow) func nobodyWaitsForADiskThatHangs() throws {
        let simulation = try Simulation.formed(Self.settings)
        // The disk hangs in a cluster at rest, one heartbeat after its formation.
        simulation.run(forMilliseconds: 100)
        let (leader, followers) = try simulation.roles()
        simulation.nodes[followers[0]].diskMicroseconds = 3_600_000_000...3_600_000_000
        let (mostLag, written) = try load(
            simulation, clients: 20, milliseconds: 4000, leader: leader, follower: followers[0])
        #expect(mostLag > 1 << 20 && written > 2800, "\(written) writes")
        #expect(
            try simulation.replica(leader).status(now: simulation.now).faultTolerance == 0, "it is no spare any more")
        simulation.crash(followers[0])
        try simulation.converge()
    }

    /// It hears its leader at once, and answers stale reads.
    @Test(.slow) func aNodeThatWasAwayIsNotReadyBeforeItHasWhatTheOthersHad() throws {
        let simulation = try Simulation.formed(Self.settings)
        let (leader, followers) = try simulation.roles()
        simulation.crash(followers[0])
        let value = String(repeating: "v", count: Self.valueBytes)
        for number in 0..<300 { try simulation.put("key-\(number)", value, at: leader) }
        let confirmed = try simulation.replica(leader).raft.commitIndex
        simulation.nodes[followers[0]].diskMicroseconds = 5_000...5_000
        simulation.start(followers[0])
        let isReady = {
            guard let replica = simulation.nodes[followers[0]].replica else { return false }
            let status = replica.status(now: simulation.now)
            if status.isReady { #expect(status.lastApplied >= confirmed) }
            return status.isReady
        }
        // The first heartbeat comes within 100 ms, and the response to its question soon after.
        #expect(!simulation.run(withinMilliseconds: 150, until: isReady))
        let reason = try simulation.replica(followers[0]).status(now: simulation.now).reason
        #expect(reason.contains("it is catching up") && reason.contains("committed entries"), "\(reason)")
        #expect(simulation.run(withinMilliseconds: 20_000, until: isReady))
        try simulation.converge()
    }
}
