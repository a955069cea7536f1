import Bytes
import Chunks
import DataFiles
import Diagnostics
import Raft
import ReplicaTypes
import StateMachine
import Testing
import Tiers

@testable import Replica
@testable import Simulation

/// The log and the chunks that members keep for continuous backup.
struct ShippingTests {
    private let simulation: Simulation

    init() throws {
        var settings = SimulationSettings()
        settings.replica.snapshotEntries = 20
        settings.replica.purge.delayMilliseconds = 500
        settings.replica.contents.inlineBytes = 0
        settings.replica.contents.sweepMilliseconds = 200
        settings.replica.contents.urgentSweepMilliseconds = 200
        let simulation = try Simulation.formed(settings)
        try simulation.wait { simulation.nodes.allSatisfy { $0.replica?.stateMachine.diskFormat == .newest } }
        self.simulation = simulation
    }

    private var replicas: [Replica] { simulation.nodes.compactMap(\.replica) }

    /// Reports everything so far as shipped.
    @discardableResult
    private func ship(through index: LogIndex? = nil) throws -> LogIndex {
        var shipment = Shipment(shipper: 1, host: "h", location: "l", interval: 1000)
        shipment.through = try index ?? simulation.put("mark", "", at: 0)
        _ = try simulation.ask(.write(.backup(.ship(shipment))), at: 0)
        simulation.run(forMilliseconds: 1000)
        return shipment.through
    }

    /// Several segments.
    private func fillLog() throws {
        for _ in 0..<100 { _ = try simulation.put("key", String(repeating: "x", count: 1000), at: 0) }
        simulation.run(forMilliseconds: 1000)
    }

    /// - Returns: the heap's chunk, and the revision.
    private func storeHeap(_ text: String) throws -> (id: Chunk.ID, revision: LogIndex) {
        let put = Operation.contents(.put(heap: [0x68], Manifest(), .none))
        let leader = try simulation.roles().leader
        let answer = try simulation.ask(.contents(.store(Array(text.utf8), put, key: nil)), at: leader)
        let stored = try #require(try simulation.replica(leader).stateMachine.contents.heaps.get([0x68]), "\(answer)")
        return (stored.manifest.chunks[0].id, stored.revision)
    }

    private func holders(of id: Chunk.ID) -> Int {
        simulation.nodes.count { node in node.disk.names.keys.contains { $0.hasSuffix("\(id)") } }
    }

    @Test(.slow) func everyMemberKeepsTheUnshippedLogAlsoAfterARestart() throws {
        let through = try ship()
        try fillLog()
        simulation.kill(1)
        simulation.start(1)
        try fillLog()
        #expect(replicas.allSatisfy { $0.snapshotPosition.index > through + 50 && $0.log.firstIndex <= through + 1 })
        try ship()
        #expect(replicas.allSatisfy { $0.log.firstIndex > through + 50 })
    }

    @Test(.slow) func aPurgeWaitsForTheShipperButNotForLong() throws {
        let through = try ship()
        _ = try simulation.ask(.write(.purge(.request)), at: 0)
        simulation.run(forMilliseconds: 20_000)
        #expect(replicas.allSatisfy { $0.log.firstIndex <= through + 1 })
        #expect(replicas.allSatisfy { $0.purges.status.obstacle == "it keeps its log for continuous backup" })
        simulation.run(forMilliseconds: 20_000)
        let state = try simulation.replica(0).stateMachine
        #expect(state.purges.pendingMembers(of: state.configuration, through: state.purges.requested).isEmpty)
    }

    @Test(.slow) func aShipperThatAdvancesTooSlowlyIsLimitedInBytes() throws {
        let through = try ship()
        for replica in replicas { replica.chunks.freeDiskBytes = 50_000 }
        try fillLog()
        try ship(through: through + 1)
        #expect(replicas.allSatisfy { $0.log.firstIndex > through + 2 })
    }

    @Test(.slow) func onlyUnshippedChunksAreKept() throws {
        let shipped = try storeHeap("shipped")
        try ship()
        let unshipped = try storeHeap("unshipped")
        _ = try storeHeap("current")
        simulation.run(forMilliseconds: 3000)
        #expect(holders(of: shipped.id) == 0 && holders(of: unshipped.id) == 3)
        try ship()
        simulation.run(forMilliseconds: 3000)
        #expect(holders(of: unshipped.id) == 0)
    }

    @Test func aChunkIsNewAgainAfterTheStateHasDroppedIt() throws {
        try ship()
        let writes = try ["a", "a", "b", "a"].map(storeHeap)
        let ledger = try simulation.replica(simulation.roles().leader).chunks.ledger
        #expect(!ledger.wasAdded(writes[3].id, before: writes[3].revision))
        #expect(ledger.wasAdded(writes[3].id, before: try storeHeap("a").revision))
    }
}
