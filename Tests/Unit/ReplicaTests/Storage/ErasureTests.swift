import Bytes
import Chunks
import Diagnostics
import Members
import Raft
import ReplicaTypes
import StateMachine
import Testing
import Tiers

@testable import Replica
@testable import Simulation

/// The removal of deleted data from the members' files.
struct ErasureTests {
    private let secret = "the secret"

    private func cluster(_ change: (inout SimulationSettings) -> Void = { _ in }) throws -> Simulation {
        var settings = SimulationSettings()
        settings.replica.purge.delayMilliseconds = 500
        settings.replica.contents.urgentSweepMilliseconds = 200
        change(&settings)
        let simulation = Simulation(settings, seed: 1)
        let founders = 0..<(settings.founders ?? settings.nodes)
        for place in founders { simulation.start(place) }
        try simulation.wait {
            simulation.hasConverged
                && founders.allSatisfy { simulation.nodes[$0].replica?.stateMachine.diskFormat == .newest }
        }
        return simulation
    }

    private func storeHeap(_ text: String, in simulation: Simulation) throws {
        let put = Operation.contents(.put(heap: [0x68], Manifest(), .none))
        #expect(
            try simulation.ask(.contents(.store(Array(text.utf8), put, key: nil)), at: 0).acknowledgedRevision != nil)
    }

    private func overwriteSecret(in simulation: Simulation, at place: Int = 0) throws {
        for value in [secret, "public"] { _ = try simulation.put("key", value, at: place) }
    }

    private func requestPurge(_ simulation: Simulation) throws {
        _ = try simulation.ask(.write(.purge(.request)), at: try simulation.roles().leader)
    }

    private func pending(_ simulation: Simulation) -> [String]? {
        guard let state = simulation.leader?.replica?.stateMachine else { return nil }
        return state.purges.pendingMembers(of: state.configuration, through: max(1, state.purges.requested)).map(\.name)
    }

    /// The files with the secret, also those that a crash would bring back.
    private func traces(_ node: SimulatedNode) -> [String] {
        (Array(node.disk.names) + Array(node.disk.durableNames)).filter {
            BytePattern(Array(secret.utf8)).isIn(node.disk.files[$0.value].contents[...])
        }.map(\.key)
    }

    /// Checks each node at the moment at which it considers itself done.
    private func awaitErasure(_ simulation: Simulation) throws {
        var checked: Set<Int> = []
        try simulation.wait {
            for node in simulation.nodes
            where node.replica?.completedPurge != nil && checked.insert(node.place).inserted {
                #expect(traces(node) == [], "\(node.nodeID)")
            }
            return pending(simulation) == []
        }
        #expect(simulation.nodes.flatMap(traces) == [])
    }

    @Test("The snapshot of a purge is not paced", .slow)
    func urgency() throws {
        let simulation = try cluster()
        try overwriteSecret(in: simulation)
        try requestPurge(simulation)
        try simulation.wait { simulation.nodes[0].snapshotStep != nil }
        #expect(try simulation.replica(0).isCompactionUrgent)
        try awaitErasure(simulation)
        #expect(try !simulation.replica(0).isCompactionUrgent)
    }

    @Test("The first status that lists leftovers also gives them as its reason", .slow)
    func leftovers() throws {
        let simulation = try cluster { $0.leftovers = ["/data/before-recovery"] }
        try requestPurge(simulation)
        try simulation.wait { simulation.nodes[0].replica?.purges.status.leftovers.isEmpty == false }
        #expect(try simulation.replica(0).purges.status.obstacle?.contains("/data/before-recovery") == true)
    }

    @Test("A purge under load on slow disks reports only what is durable", .slow, arguments: [1, 3])
    func underLoad(nodes: Int) throws {
        let simulation = try cluster {
            $0.nodes = nodes
            $0.diskMicroseconds = 60_000...90_000
        }
        try overwriteSecret(in: simulation)
        try simulation.wait { simulation.nodes.allSatisfy { traces($0) != [] } }
        for step: UInt64 in 0..<300 {
            simulation.after(milliseconds: 5 * step) { $0.submit(.put("other", "x"), to: 0) }
        }
        try requestPurge(simulation)
        try awaitErasure(simulation)
        #expect(try simulation.get("key", at: 0) == "public")
    }

    @Test("A purge erases an abandoned stage, and keeps one that is being written", .slow)
    func stages() throws {
        let simulation = try cluster()
        func stage(_ text: String, as id: UInt8, after count: UInt64 = 0) throws -> Outcome? {
            let entry = StageBatch.Entry(SessionEntry(SessionMessage(data: Array(text.utf8))))
            let batch = StageBatch(to: StageReference(id: [id], count: count), firstIndex: 0, entries: [entry])
            let command = SessionCommand(ConversationModel.prefix + [0x61], .stage(batch))
            let answer = try simulation.ask(.write(.session(command)), at: 0)
            return if case .outcome(let outcome) = answer { outcome } else { nil }
        }
        _ = try (stage(secret, as: 0x31), stage("first", as: 0x32))
        try simulation.wait { simulation.nodes.allSatisfy { traces($0) != [] } }
        try requestPurge(simulation)
        _ = try stage("second", as: 0x32, after: 1)
        try awaitErasure(simulation)
        #expect(try stage("third", as: 0x32, after: 2) == .session(.staged(count: 3)))
    }

    @Test("A member does not report while a removal is running")
    func runningRemoval() throws {
        let simulation = try cluster { $0.nodes = 1 }
        let replica = try simulation.replica(0)
        replica.storage.running[.max] = DiskJob(id: .max, jobClass: .side, operations: [])
        try requestPurge(simulation)
        simulation.run(forMilliseconds: 3000)
        #expect(replica.purges.status.obstacle == "it is removing old files")
        replica.storage.running[.max] = nil
        try awaitErasure(simulation)
    }

    @Test("A learner that is down stays pending, and erases its garbage after its restart", .slow)
    func learner() throws {
        let simulation = try cluster { $0.founders = 2 }
        simulation.nodes[2].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: true)
        simulation.start(2)
        try simulation.wait { simulation.members.count == 3 && simulation.hasConverged }
        for text in [secret, "public"] { try storeHeap(text, in: simulation) }
        simulation.run(forMilliseconds: 500)
        simulation.kill(2)
        try requestPurge(simulation)
        simulation.run(forMilliseconds: 5000)
        #expect(pending(simulation) == ["n3"] && traces(simulation.nodes[2]) != [])
        simulation.start(2)
        try awaitErasure(simulation)
    }

    @Test("A backup's hold keeps its chunks and delays the report", .slow)
    func hold() throws {
        let simulation = try cluster()
        try storeHeap(secret, in: simulation)
        _ = try simulation.ask(.write(.backup(.begin(id: 1, interval: nil))), at: 0)
        try storeHeap("public", in: simulation)
        try requestPurge(simulation)
        simulation.run(forMilliseconds: 5000)
        #expect(pending(simulation)?.count == 3 && simulation.nodes.allSatisfy { traces($0) != [] })
        #expect(try simulation.replica(0).purges.status.obstacle?.contains("backup") == true)
        _ = try simulation.ask(.write(.backup(.cancel(id: 1))), at: 0)
        try awaitErasure(simulation)
    }

    @Test("An abandoned snapshot transfer is removed", .slow)
    func abandonedTransfer() throws {
        let simulation = try cluster()
        let follower = try simulation.roles().followers[0]
        let last = try simulation.replica(follower).raft.log.lastPosition
        let position = LogPosition(index: last.index + 1, term: last.term)
        try simulation.sendFirstChunk(Array(secret.utf8), of: position, to: follower)
        try requestPurge(simulation)
        try awaitErasure(simulation)
    }

    @Test("A follower with a full disk holds back only itself", .slow)
    func fullDisk() throws {
        let simulation = try cluster()
        let (leader, followers) = try simulation.roles()
        try overwriteSecret(in: simulation)
        simulation.nodes[followers[0]].hasNoSpace = true
        for _ in 0..<11 { _ = try simulation.put("other", String(repeating: "x", count: 3000), at: leader) }
        try requestPurge(simulation)
        try simulation.wait { pending(simulation) == [simulation.nodes[followers[0]].nodeID] }
        simulation.nodes[followers[0]].hasNoSpace = false
        try awaitErasure(simulation)
    }

    @Test("The deadline erases without a request, and a late member is a problem", .slow, arguments: [1, 3])
    func deadline(nodes: Int) throws {
        let simulation = try cluster {
            $0.nodes = nodes
            $0.replica.purge.deadlineMilliseconds = 6000
        }
        try overwriteSecret(in: simulation)
        simulation.run(forMilliseconds: 6000)
        #expect(try simulation.nodes.flatMap(traces) == [] && simulation.replica(0).troubles == [])
        simulation.nodes[0].hasNoSpace = true
        try simulation.wait { simulation.nodes[0].replica?.troubles.contains { $0.message.contains("erased") } == true }
    }

    @Test("Disk space returns once after the state has shrunk", .slow)
    func space() throws {
        let simulation = try cluster {
            $0.nodes = 1
            $0.replica.purge.slackBytes = 8 << 10
        }
        let step = SessionEntry(
            inputHeap: nil, outputHeap: [0x68], outputFS: nil, code: Array(String(repeating: secret, count: 1200).utf8))
        _ = try simulation.ask(.write(.session(SessionCommand([0x61], .append(step, expecting: .anything)))), at: 0)
        simulation.run(forMilliseconds: 25_000)
        #expect(simulation.snapshotsWritten == 0)
        _ = try simulation.ask(.write(.session(SessionCommand([0x61], .delete))), at: 0)
        simulation.run(forMilliseconds: 60_000)
        #expect(simulation.snapshotsWritten == 1 && traces(simulation.nodes[0]) == [])
    }
}
