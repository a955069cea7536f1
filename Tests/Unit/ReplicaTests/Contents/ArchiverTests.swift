import Bytes
import Chunks
import DataFiles
import Diagnostics
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine
import Testing
import Tiers

@testable import API
@testable import Members
@testable import Replica
@testable import Simulation

/// Archiving, reading and erasing in a simulated cluster, which also checks that a majority has every pack.
struct ArchiverTests {
    private func cluster(_ change: (inout SimulationSettings) -> Void = { _ in }) throws -> Simulation {
        var settings = SimulationSettings()
        settings.replica.purge.delayMilliseconds = 500
        settings.replica.contents.urgentSweepMilliseconds = 200
        settings.replica.archive.idleMilliseconds = 300
        change(&settings)
        let simulation = Simulation(settings, seed: 1)
        for place in 0..<(settings.founders ?? settings.nodes) { simulation.start(place) }
        try simulation.wait {
            simulation.hasConverged && simulation.leader?.replica?.stateMachine.diskFormat == .newest
        }
        return simulation
    }

    private func smallCluster(_ change: (inout ReplicaSettings) -> Void = { _ in }) throws -> Simulation {
        try cluster {
            $0.replica.archive.idleMilliseconds = nil
            $0.replica.maxStateSize = 100_000
            change(&$0.replica)
        }
    }

    @Test("Nothing is archived below the threshold, and writes beyond the limit wait", .slow, arguments: [true, false])
    func pressure(atLeader: Bool) throws {
        let simulation = try smallCluster()
        let (leader, followers) = try simulation.roles()
        let place = atLeader ? leader : followers[0]
        for name in 0..<7 { try simulation.append("\(name)", size: 10_000, at: place) }
        simulation.run(forMilliseconds: 1000)
        #expect(simulation.packs.isEmpty)
        for name in 7..<12 { try simulation.append("\(name)", size: 50_000, at: place) }
        #expect(try simulation.replica(leader).troubles == [] && simulation.size(of: "0", at: place) == 10_000)
        #expect(try simulation.tryAppend("large", size: 100_000, at: place).isQuotaExceeded)
    }

    @Test("Without archiving or disk space, a full state rejects writes", arguments: [true, false])
    func full(isEnabled: Bool) throws {
        let simulation = try smallCluster { ($0.archive.isEnabled, $0.contents.maxSize) = (isEnabled, 4096) }
        let leader = try simulation.roles().leader
        try simulation.append("a", size: 70_000, at: leader)
        #expect(try simulation.tryAppend("b", size: 40_000, at: leader).isQuotaExceeded)
        #expect(try simulation.replica(leader).troubles.contains { $0.message.contains("archived") } == isEnabled)
    }

    @Test(
        "A full state accepts a rewrite that shrinks a log, and says why it rejects others", .slow,
        arguments: [true, false])
    func shrinking(isStaged: Bool) throws {
        let simulation = try smallCluster { $0.archive.isEnabled = false }
        let name = ConversationModel.prefix + [0x61]
        try simulation.append(String(decoding: name, as: UTF8.self), size: 60_000)
        try simulation.append("b", size: 39_000)
        func rewrite(size: Int) throws -> Answer {
            let message = SessionMessage(data: Array(repeating: 0x31, count: size))
            var write = SessionWrite()
            write.truncation = 0
            if isStaged {
                let entry = StageBatch.Entry(SessionEntry(message))
                let batch = StageBatch(to: StageReference(id: [0x31], count: 0), firstIndex: 0, entries: [entry])
                let answer = try simulation.ask(.write(.session(SessionCommand(name, .stage(batch)))), at: 0)
                if answer.isQuotaExceeded { return answer }
                write.staged = StageReference(id: [0x31], count: 1)
            } else {
                write.messages = [message]
            }
            return try simulation.ask(.write(.session(SessionCommand(name, .write(write)))), at: 0)
        }
        #expect(try "\(rewrite(size: 61_000))".contains("--archive-after never"))
        // It would shrink the log, but exceed the limit by more than half.
        #expect(try rewrite(size: 55_000).isQuotaExceeded)
        #expect(try !rewrite(size: 30_000).isQuotaExceeded)
        try simulation.wait { simulation.leader?.replica?.stateMachine.contentBytes ?? .max < 71_000 }
    }

    @Test("Archiving warns and stops before the disk is full, and resumes even if the state is full by then", .slow)
    func diskSpace() throws {
        let simulation = try smallCluster()
        let leader = try simulation.roles().leader
        let replica = try simulation.replica(leader)
        try simulation.append("a", size: 85_000, at: leader)
        try simulation.wait { simulation.packs.count == 1 }
        replica.chunks.freeDiskBytes = 5000
        try simulation.append("b", size: 99_990 - replica.stateMachine.contentBytes, at: leader)
        simulation.run(forMilliseconds: 1000)
        #expect(simulation.packs.count == 1 && replica.archiveTrouble != nil && replica.archiver.obstacle != nil)
        replica.chunks.freeDiskBytes = 1 << 20
        try simulation.wait { simulation.packs.count == 2 && replica.troubles.isEmpty }
    }

    @Test("A pack that is mostly live is rewritten only when disk space is short")
    func shortSpace() throws {
        let simulation = try cluster { $0.nodes = 1 }
        let pack = try simulation.archive("a", "b", "c")
        _ = try simulation.ask(.write(.session(SessionCommand([0x61], .delete))), at: 0)
        simulation.run(forMilliseconds: 2000)
        #expect(simulation.packs == [pack])
        try simulation.replica(0).chunks.freeDiskBytes = 0
        try simulation.wait { simulation.packs != [pack] }
    }

    @Test("While a voter is down, entries are archived only when memory is nearly full", .slow)
    func voterDown() throws {
        let simulation = try smallCluster()
        let (leader, followers) = try simulation.roles()
        simulation.kill(followers[0])
        try simulation.append("a", size: 85_000, at: leader)
        simulation.run(forMilliseconds: 3000)
        #expect(simulation.packs.isEmpty)
        try simulation.append("b", size: 8000, at: leader)
        try simulation.wait { !simulation.packs.isEmpty }
    }

    @Test("A corrupt pack is read from a peer and repaired; a lost one is an error that names its logs")
    func damage() throws {
        let simulation = try cluster()
        let pack = try simulation.archive("a")
        simulation.nodes[0].disk.flipBit(of: ChunkFile.path(of: pack), at: 100, bit: 0)
        #expect(try simulation.size(of: "a", at: 0) == 2000)
        try simulation.wait { simulation.nodes[0].disk.holds(pack) }
        simulation.lose(pack)
        #expect(try simulation.size(of: "a", at: 0) == nil)
        try simulation.wait {
            simulation.nodes[0].replica?.contentsTrouble(now: .zero)?.message.contains("1 conversation (a)") == true
        }
    }

    @Test("A read waits while the blocks of unsent answers fill the budget")
    func budget() throws {
        let simulation = try cluster { $0.replica.archive.maxLoadedBytes = 1000 }
        try simulation.archive("a", "b")
        var held: [Answer?] = []
        for name in ["a", "b"] {
            simulation.ask(.read(.session(.latest(session: Array(name.utf8))), .stale), at: 0) { held.append($0) }
        }
        simulation.run(forMilliseconds: 500)
        #expect(held.count == 1)
        held = []
        try simulation.wait { held.count == 1 }
    }

    @Test("A purge rewrites a pack that is mostly live, and stays pending while that is unreadable", .slow)
    func purge() throws {
        let simulation = try cluster()
        let pack = try simulation.archive("a", "b", "c")
        let leader = try simulation.roles().leader
        let (replica, bytes) = (
            try simulation.replica(leader), try ChunkFile.read(pack, from: simulation.nodes[0].disk)
        )
        simulation.lose(pack)
        for operation in [Operation.session(SessionCommand([0x61], .delete)), .purge(.request)] {
            _ = try simulation.ask(.write(operation), at: leader)
        }
        simulation.run(forMilliseconds: 2000)
        let partial = replica.stateMachine.purges.latest
        simulation.run(forMilliseconds: 3000)
        #expect(partial.entry > 0 && partial == replica.stateMachine.purges.latest)
        #expect(replica.stateMachine.purges.isRequested && replica.purges.packObstacle != nil)
        simulation.nodes[leader].disk.perform(ChunkFile.operations(writing: bytes, as: pack, number: 0))
        try simulation.wait {
            replica.stateMachine.purges.pendingMembers(of: replica.raft.configuration, through: 1).isEmpty
        }
        #expect(simulation.nodes.allSatisfy { !$0.disk.chunks.contains(pack) })
        #expect(try simulation.size(of: "b", at: 0) == 2000 && replica.troubles == [])
    }

    @Test("A learner is promoted once it has every pack that is not lost")
    func promotion() throws {
        let simulation = try cluster { ($0.nodes, $0.founders) = (2, 1) }
        simulation.lose(try simulation.archive("lost"))
        try simulation.archive("a")
        simulation.network.losesRequest = { request, _, _ in
            if case .chunks(.fetch) = request.body { true } else { false }
        }
        simulation.nodes[1].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
        simulation.start(1)
        simulation.run(forMilliseconds: 3000)
        #expect(try simulation.replica(0).raft.configuration.members.map(\.isLearner) == [false, true])
        simulation.network.losesRequest = nil
        try simulation.wait { simulation.leader?.replica?.raft.configuration.voters.count == 2 }
    }

    @Test("No batch is logged behind the fence of a membership change")
    func fence() throws {
        let simulation = try cluster()
        let replica = try simulation.replica(simulation.roles().leader)
        replica.membership.current = MembershipChange(
            source: .own(id: 0), request: .leave(nodeID: "n3"), deadline: .never, step: .dialling(0),
            copyCheck: CopyCheck(start: simulation.now.advanced(byMilliseconds: 60_000), fence: 1))
        try simulation.append("a")
        simulation.run(forMilliseconds: 1000)
        #expect(simulation.packs.isEmpty)
        replica.membership.current = nil
        try simulation.wait { !simulation.packs.isEmpty }
    }

    @Test("The space of a deleted log returns, but not before a streamed backup has its pack", .slow)
    func backup() throws {
        let simulation = try cluster()
        let pack = try simulation.archive("a")
        let (client, bytes) = (
            SimulatedEtcdServer(on: simulation.nodes[0], in: simulation),
            try ChunkFile.read(pack, from: simulation.nodes[0].disk)
        )
        let backup = BackupStream(client.stateMachine, includesPacks: true, replica: client)
        _ = try simulation.ask(.write(.session(SessionCommand([0x61], .delete))), at: 0)
        try simulation.wait { simulation.nodes[1...].allSatisfy(\.disk.chunks.isEmpty) }
        var decoder = SnapshotDecoder()
        decoder.isBackup = true
        for _ in 0..<30 {
            simulation.run(forMilliseconds: 10)
            if case .bytes(let part) = backup.next() { try decoder.add(part[...]) }
        }
        #expect(decoder.takeContents() == bytes)
        backup.close()
        try simulation.wait { simulation.nodes[0].disk.chunks.isEmpty }
    }
}

extension Simulation {
    fileprivate var packs: Set<Chunk.ID> { observedPacks.current }

    private static func append(_ name: String, size: Int) -> ClientRequest.Body {
        // Equal entries of one millisecond would share a block.
        let step = SessionEntry(
            inputHeap: nil, outputHeap: Array(name.utf8), outputFS: nil, code: Array(repeating: 0x61, count: size))
        return .write(.session(SessionCommand(Array(name.utf8), .append(step, expecting: .anything))))
    }

    fileprivate func tryAppend(_ name: String, size: Int, at place: Int) throws -> Answer {
        try ask(Self.append(name, size: size), at: place)
    }

    fileprivate func append(_ name: String, size: Int = 2000, at place: Int = 0) throws {
        let answer = try tryAppend(name, size: size, at: place)
        guard case .outcome(.session(.appended)) = answer else { throw Violation("not appended: \(answer)") }
    }

    /// Creates logs, and returns their one pack.
    @discardableResult
    fileprivate func archive(_ names: String...) throws -> Chunk.ID {
        let before = packs
        // In one turn, so that no scan falls between them.
        let writes = names.map { submit(Self.append($0, size: 2000), to: 0) }
        try wait { writes.allSatisfy { answers[$0] != nil } }
        try wait { hasConverged && leader?.replica?.stateMachine.archivableBytes == 0 }
        try #require(packs.count == before.count + 1)
        return try #require(packs.subtracting(before).first)
    }

    fileprivate func lose(_ pack: Chunk.ID) {
        for node in nodes where node.isRunning { spoil([pack], at: node.place, byRot: false) }
        run(forMilliseconds: 100)
    }

    /// `nil` if a pack is lost.
    fileprivate func size(of name: String, at place: Int) throws -> Int? {
        defer { answers = [:] }
        switch try ask(.read(.session(.latest(session: Array(name.utf8))), .linearizable), at: place) {
        case .session(.latest(let logged?)): return logged.entry.code.count
        case .failed(.chunkMissing): return nil
        case let other: throw Violation("not read: \(other)")
        }
    }
}

extension Answer {
    fileprivate var isQuotaExceeded: Bool { if case .failed(.quotaExceeded) = self { true } else { false } }
}
