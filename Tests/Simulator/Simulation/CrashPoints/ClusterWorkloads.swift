import Chunks
import Members
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// Whole nodes at work: what the shipped `Replica` has its disk do, in a simulated cluster.
extension Workload {
    static var clusters: [Workload] {
        [
            Workload(
                name: "single-node", summary: "a whole node forms a cluster of one, writes, makes snapshots, restarts"
            ) {
                try singleNode()
            },
            Workload(
                name: "deposed-leader", summary: "a whole node leads, is cut off, and a later leader truncates its log"
            ) {
                try deposedLeader()
            },
            Workload(name: "install", summary: "a whole node that was cut off gets a snapshot in place of its log") {
                try install()
            },
            Workload(name: "join", summary: "a whole node with an empty disk is made a member and gets a snapshot") {
                try join()
            },
            Workload(name: "healing", summary: "a whole node with an empty disk waits, and replaces a lost one") {
                try healing()
            },
            Workload(name: "contents", summary: "a whole node stores, promises, fetches, mends and sweeps chunks") {
                try contents()
            },
            Workload(name: "purge", summary: "a whole node replaces its segments, snapshot and chunks in a purge") {
                try purge()
            },
            Workload(
                name: "archive", summary: "a whole node archives entries, rewrites their packs and sweeps the old ones"
            ) {
                try archive()
            },
        ]
    }

    private static func world(nodes: Int) -> SimulationSettings {
        var settings = SimulationSettings()
        settings.nodes = nodes
        settings.replica.log = smallSegments
        settings.replica.snapshotEntries = 8
        settings.replica.snapshotChunkBytes = 600
        settings.replica.raft.windowBytes = 0
        settings.diskMicroseconds = 50...500
        return settings
    }

    private static func singleNode() throws -> DiskTrace {
        let recorder = ClusterRecorder(world(nodes: 1), seed: 1, watching: 0)
        try recorder.start([0])
        try recorder.run("the cluster") { recorder.simulation.hasConverged }
        for size in [1, 30, 700, 5, 900, 200, 1, 1, 1500, 40] { try recorder.put(size, at: 0) }
        try recorder.seal()
        recorder.simulation.kill(0)
        try recorder.start([0])
        for size in [300, 300, 300, 2, 900, 900] { try recorder.put(size, at: 0) }
        try recorder.seal()
        return recorder.trace
    }

    private static func deposedLeader() throws -> DiskTrace {
        let recorder = ClusterRecorder(world(nodes: 3), seed: 2, watching: 0)
        let simulation = recorder.simulation
        try recorder.start([0, 1, 2])
        try recorder.run("the cluster") { simulation.hasConverged }
        for round in 0..<2 {
            // Deposes leaders until the watched node wins, which it can only with a complete log.
            for _ in 0..<20 {
                guard let leader = simulation.leader?.place, leader != 0 else { break }
                simulation.network.isolate(leader)
                try recorder.run("another leader") { (simulation.leader?.place ?? leader) != leader }
                simulation.network.heal()
                try recorder.run("peace") { simulation.hasConverged }
            }
            guard simulation.leader?.place == 0 else { throw Violation("the watched node won none of 20 elections") }
            try recorder.put(20 + round, at: 0)
            simulation.network.isolate(0)
            for size in [50, 700, 600] {
                recorder.propose(size, at: 0)
                try recorder.run(forMilliseconds: 5)
            }
            try recorder.run("a later leader") { (simulation.leader?.place ?? 0) != 0 }
            if let leader = simulation.leader?.place { try recorder.put(30, at: leader) }
            simulation.network.heal()
            try recorder.run("the truncation") { simulation.hasConverged }
        }
        try recorder.seal()
        guard recorder.logSwitches > 0 else { throw Violation("nothing was truncated") }
        return recorder.trace
    }

    private static func install() throws -> DiskTrace {
        let recorder = ClusterRecorder(world(nodes: 3), seed: 3, watching: 2)
        let simulation = recorder.simulation
        try recorder.start([0, 1, 2])
        try recorder.run("the cluster") { simulation.hasConverged }
        for size in [10, 200] { try recorder.put(size, at: 2) }
        try recorder.run("peace") { simulation.hasConverged }
        simulation.network.isolate(2)
        recorder.propose(40, at: 2)
        try recorder.run("a leader of the others") { (simulation.leader?.place ?? 2) != 2 }
        for number in 0..<24 { try recorder.put(50 + 20 * number, at: number % 2) }
        simulation.network.heal()
        try recorder.run("the installation") { recorder.installs > 0 && simulation.hasConverged }
        for size in [10, 900, 20] { try recorder.put(size, at: 2) }
        try recorder.seal()
        return recorder.trace
    }

    private static func contents() throws -> DiskTrace {
        var settings = world(nodes: 3)
        (settings.replica.contents.sweepMilliseconds, settings.replica.contents.scrubPauseMilliseconds) = (300, 50)
        settings.replica.contents.inlineBytes = 64
        let recorder = ClusterRecorder(settings, seed: 5, watching: 2)
        let (simulation, node) = (recorder.simulation, recorder.simulation.nodes[2])
        try recorder.start([0, 1, 2])
        try recorder.run("the cluster") {
            simulation.nodes.allSatisfy { $0.replica?.stateMachine.diskFormat == .newest }
        }
        try recorder.store([10], at: 2)
        try recorder.store([20, 600, 100], at: 0)
        try recorder.run("the sweep") { simulation.counters[.chunkSwept] == 3 && node.disk.chunks.count == 3 }
        simulation.kill(2)
        try recorder.run("a leader of the others") { simulation.leader != nil }
        try recorder.store([30, 200], at: 1)
        try recorder.start([2])
        try recorder.run("the repair") { simulation.counters[.chunkSwept] == 9 && node.disk.chunks.count == 3 }
        // The checks hear of the loss before the disk has it.
        node.promises.chunks = [:]
        try recorder.run(forMilliseconds: 1)
        simulation.spoil([node.disk.chunks[0]], at: 2, byRot: false)
        try recorder.run("the scrub") { node.disk.chunks.count == 3 }
        try recorder.seal()
        return recorder.trace
    }

    private static func purge() throws -> DiskTrace {
        var settings = world(nodes: 1)
        settings.replica.purge.delayMilliseconds = 500
        settings.replica.contents.urgentSweepMilliseconds = 100
        let recorder = ClusterRecorder(settings, seed: 6, watching: 0)
        let simulation = recorder.simulation
        try recorder.start([0])
        try recorder.run("the cluster") { simulation.hasConverged }
        for size in [10, 20] {
            try recorder.store([size], at: 0)
            try recorder.put(size, at: 0)
        }
        simulation.submit(.write(.purge(.request)), to: 0)
        try recorder.run("the purge") { simulation.nodes[0].replica?.completedPurge != nil }
        try recorder.put(30, at: 0)
        try recorder.seal()
        return recorder.trace
    }

    private static func archive() throws -> DiskTrace {
        var settings = world(nodes: 3)
        settings.replica.purge.delayMilliseconds = 500
        settings.replica.contents.urgentSweepMilliseconds = 100
        settings.replica.archive.idleMilliseconds = 100
        settings.replica.archive.limits.packBytes = 512
        let recorder = ClusterRecorder(settings, seed: 5, watching: 2)
        let (simulation, name) = (recorder.simulation, Array("s".utf8))
        try recorder.start([0, 1, 2])
        try recorder.run("the cluster") { simulation.model.format >= .v8 }
        guard simulation.leader?.place != 2 else { throw Violation("the watched node leads, so it promises no packs") }
        for size in [700, 300, 100] {
            let step = SessionEntry(
                inputHeap: nil, outputHeap: name, outputFS: nil, code: Array(repeating: 0x61, count: size))
            simulation.submit(.write(.session(SessionCommand(name, .append(step, expecting: .anything)))), to: 2)
        }
        try recorder.run("the packs") { simulation.counters[.packAdded] == 3 }
        simulation.submit(.write(.session(SessionCommand(name, .trim(before: 1)))), to: 2)
        try recorder.run("the sweep") { simulation.counters[.chunkSwept] == 9 }
        try recorder.put(30, at: 2)
        try recorder.seal()
        return recorder.trace
    }

    /// The watched machine takes over the name and address of the third founder.
    private static func healing() throws -> DiskTrace {
        var settings: SimulationSettings = world(nodes: 4)
        settings.founders = 3
        settings.replica.healing.replacementMilliseconds = 1_000
        let recorder: ClusterRecorder = ClusterRecorder(settings, seed: 8, watching: 3)
        let simulation: Simulation = recorder.simulation
        let (lost, empty): (SimulatedNode, SimulatedNode) = (simulation.nodes[2], simulation.nodes[3])
        lost.nodeID = empty.nodeID
        try recorder.start([0, 1, 2])
        try recorder.run("the cluster") { simulation.hasConverged }
        for number in 0..<12 { try recorder.put(50 + 20 * number, at: number % 2) }
        simulation.crash(2)
        simulation.wipe(2)
        (lost.address, empty.address) = (empty.address, lost.address)
        empty.peers = simulation.nodes.prefix(2).map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) }
        try recorder.start([3])
        try recorder.run("the replacement") {
            empty.instance.map(simulation.lastConfiguration.configuration.isVoter) == true && simulation.hasConverged
        }
        try recorder.put(20, at: 3)
        try recorder.seal()
        return recorder.trace
    }

    private static func join() throws -> DiskTrace {
        var settings = world(nodes: 3)
        settings.founders = 2
        let recorder = ClusterRecorder(settings, seed: 4, watching: 2)
        let simulation = recorder.simulation
        try recorder.start([0, 1])
        try recorder.run("the cluster") { simulation.hasConverged }
        for number in 0..<20 { try recorder.put(50 + 20 * number, at: number % 2) }
        simulation.nodes[2].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
        try recorder.start([2])
        try recorder.run("the member") {
            recorder.installs > 0 && simulation.hasConverged && simulation.members.count == 3
        }
        for size in [10, 900, 20] { try recorder.put(size, at: 2) }
        try recorder.seal()
        return recorder.trace
    }
}
