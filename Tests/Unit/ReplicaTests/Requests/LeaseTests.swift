import Bytes
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// The time that leaders give leases, while leaders and clocks fail.
@Suite struct LeaseTests {
    private static let name = Array("task".utf8)
    private static let milliseconds: UInt64 = 3000

    private static func grant(_ name: [UInt8] = name) -> ClientRequest.Body {
        .write(.lease(.grant(name: name, owner: [0x77], value: [], milliseconds: milliseconds)))
    }

    /// Asks one node after the other until one has the answer.
    private static func token(_ body: ClientRequest.Body, _ simulation: Simulation) throws -> UInt64 {
        for attempt in 0..<30 {
            let node = attempt % simulation.nodes.count
            guard simulation.nodes[node].isRunning, !simulation.nodes[node].isPaused else { continue }
            let id = simulation.submit(body, to: node)
            guard simulation.run(withinMilliseconds: 2000, until: { simulation.answers[id] != nil }) else { continue }
            switch simulation.answers[id] {
            case .outcome(.lease(.granted(let token, _))): return token
            case .outcome(.lease(.held(let lease))): return lease.token
            case .outcome(.leaseLost): return 0
            case .renewed(let times): return times[0] == nil ? 0 : renewed(body)
            default: continue
            }
        }
        throw Violation("nobody answered: \(simulation.troubles)")
    }

    /// The token in a renewal of one lease.
    private static func renewed(_ body: ClientRequest.Body) -> UInt64 {
        if case .read(.renew(let claims), _) = body { claims[0].token } else { 0 }
    }

    /// The token that a node knows; 0 when the lease has ended there.
    private static func known(_ simulation: Simulation, at node: Int) -> UInt64 {
        guard case .lease(let lease)? = simulation.nodes[node].replica?.stateMachine.answer(.get(name: name)) else {
            return 0
        }
        return lease?.token ?? 0
    }

    @Test(.slow) func aLeaseThatNobodyRenewsLastsItsTimeAndEnds() throws {
        let simulation = try Simulation.formed()
        let asked = simulation.now
        let token = try Self.token(Self.grant(), simulation)
        let hasEnded = { simulation.nodes.contains { Self.known(simulation, at: $0.place) == 0 } }
        try simulation.wait(withinMilliseconds: 1000) {
            simulation.nodes.allSatisfy { Self.known(simulation, at: $0.place) == token }
        }
        try #require(simulation.run(withinMilliseconds: 3 * Self.milliseconds, until: hasEnded), "it never ended")
        #expect(simulation.now.milliseconds(since: asked) >= Self.milliseconds)
        // Its owner wakes up late.
        let claim = LeaseClaim(name: Self.name, token: token)
        let write = Operation.put(key: [0x6B], value: [1], condition: .none)
        let answer = try simulation.ask(.write(.underLease(claim, write)), at: 1)
        guard case .outcome(.leaseLost) = answer else { throw Violation("\(answer)") }
        #expect(try Self.token(.read(.renew([claim]), .linearizable), simulation) == 0)
        #expect(try Self.token(Self.grant(), simulation) > token)
    }

    /// A new leader finds them over several turns, and ends them with several commands.
    @Test(.slow) func moreThanATurnLooksAtLastTheirTimeAndEnd() throws {
        let simulation = try Simulation.formed()
        let asked = (0..<2100).map { simulation.submit(Self.grant(Array("task \($0)".utf8)), to: 0) }
        try simulation.wait(withinMilliseconds: 2000) { asked.allSatisfy { simulation.answers[$0] != nil } }
        let (leader, followers) = try simulation.roles()
        let survivor = simulation.nodes[followers[0]]
        let count = {
            var count = 0
            survivor.replica?.stateMachine.forEachLease(from: []) { _, _ in
                count += 1
                return true
            }
            return count
        }
        try #require(simulation.run(withinMilliseconds: 1000) { count() == 2100 }, "\(simulation.troubles)")
        let killed = simulation.now
        simulation.kill(leader)
        try #require(simulation.run(withinMilliseconds: 3 * Self.milliseconds) { count() < 2100 }, "none ended")
        #expect(simulation.now.milliseconds(since: killed) >= Self.milliseconds)
        try #require(simulation.run(withinMilliseconds: 1000) { count() == 0 }, "\(count()) are left")
    }

    @Test(.slow) func manyAreRenewedByOneRequestAndOthersEnd() throws {
        let simulation = try Simulation.formed()
        let names = ["a", "b", "left alone"].map { Array($0.utf8) }
        let claims = try names.map { LeaseClaim(name: $0, token: try Self.token(Self.grant($0), simulation)) }
        let renewal = ClientRequest.Body.read(.renew(Array(claims.dropLast())), .linearizable)
        for round in 0..<12 {
            simulation.run(forMilliseconds: Self.milliseconds / 3)
            guard case .renewed(let times) = try simulation.ask(renewal, at: round % 3) else {
                throw Violation("no answer: \(simulation.troubles)")
            }
            #expect(times == [Self.milliseconds, Self.milliseconds], "round \(round)")
        }
        guard case .renewed(let times) = try simulation.ask(.read(.renew(claims), .linearizable), at: 0)
        else { throw Violation("no answer: \(simulation.troubles)") }
        #expect(times == [Self.milliseconds, Self.milliseconds, nil])
    }

    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>)
    func whoRenewsInTimeNeverLosesItWhateverHappensToLeaders(seed: UInt64) throws {
        let simulation = try Simulation.formed(seed: seed)
        var random = SeededRandom(seed: seed)
        let token = try Self.token(Self.grant(), simulation)
        let renewal = ClientRequest.Body.read(
            .renew([LeaseClaim(name: Self.name, token: token)]), .linearizable)
        for round in 0..<20 {
            let leader = simulation.leader?.place ?? 0
            switch random.next() % 4 {
            case 0:
                simulation.kill(leader)
                simulation.after(milliseconds: 800) { $0.start(leader) }
            case 1:
                simulation.pause(leader)
                simulation.after(milliseconds: 500 + random.next() % 900) { $0.resume(leader) }
            default: break
            }
            simulation.run(forMilliseconds: random.next() % 1000)
            #expect(
                try Self.token(renewal, simulation) == token, "seed \(seed), round \(round): \(simulation.troubles)")
        }
    }

    /// Its clock says that all have ended, and the renewals of that time lie in its sockets.
    @Test(.slow) func aLeaderThatWasStoppedEndsNoLeaseOfALiveOwner() throws {
        let simulation = try Simulation.formed()
        let names = (0..<100).map { Array("task \($0)".utf8) }
        let tokens = try names.map { try Self.token(Self.grant($0), simulation) }
        let (leader, followers) = try simulation.roles()
        simulation.pause(leader)
        for _ in 0..<10 {
            simulation.run(forMilliseconds: 1000)
            for (name, token) in zip(names, tokens) {
                let claim = LeaseClaim(name: name, token: token)
                simulation.submit(.read(.renew([claim]), .linearizable), to: followers[Int(token % 2)])
            }
        }
        simulation.resume(leader)
        simulation.run(forMilliseconds: 1000)
        for (name, token) in zip(names, tokens) {
            let claim = LeaseClaim(name: name, token: token)
            #expect(try Self.token(.read(.renew([claim]), .linearizable), simulation) == token)
        }
    }

    /// The same where nobody takes over meanwhile: the leader still leads when it goes on.
    /// What depends on it may follow once every member's directory refuses older programs.
    @Test(arguments: [1, 3])
    func theLogSaysThatAllMembersKnowLostLeases(nodes: Int) throws {
        let simulation = try Simulation.formed(nodes: nodes)
        _ = try Self.token(Self.grant(), simulation)
        let isUpgraded = { simulation.nodes.allSatisfy { $0.replica?.stateMachine.diskFormat == .newest } }
        #expect(simulation.run(withinMilliseconds: 5000, until: isUpgraded), "\(simulation.troubles)")
    }

    @Test func aNodeAloneThatWasStoppedEndsNoLeaseOfALiveOwner() throws {
        let simulation = try Simulation.formed(nodes: 1)
        let claim = LeaseClaim(name: Self.name, token: try Self.token(Self.grant(), simulation))
        let renewal = ClientRequest.Body.read(.renew([claim]), .linearizable)
        simulation.pause(0)
        for _ in 0..<10 {
            simulation.run(forMilliseconds: 1000)
            simulation.submit(renewal, to: 0)
        }
        simulation.resume(0)
        #expect(try Self.token(renewal, simulation) == claim.token)
    }

    @Test func aStallExtendsALeaseByItsLengthOnly() throws {
        let simulation = try Simulation.formed(nodes: 1)
        _ = try Self.token(Self.grant(), simulation)
        let isHeld = { simulation.nodes[0].replica?.stateMachine.lease(Self.name) != nil }
        simulation.run(forMilliseconds: Self.milliseconds - 500)
        simulation.pause(0)
        simulation.run(forMilliseconds: 5000)
        simulation.resume(0)
        simulation.run(forMilliseconds: 400)
        #expect(isHeld())
        simulation.run(forMilliseconds: 1000)
        #expect(!isHeld())
    }

    /// Heartbeats are faster than the disks here: the renewal could be confirmed before the end of the lease is.
    @Test(.slow) func aRenewalThatComesWhileItsLeaseEndsIsToldSo() throws {
        var settings = SimulationSettings()
        settings.diskMicroseconds = 50_000...50_000
        let simulation = try Simulation.formed(settings)
        let claim = LeaseClaim(name: Self.name, token: try Self.token(Self.grant(), simulation))
        simulation.run(forMilliseconds: Self.milliseconds)
        let leader = try simulation.roles().leader
        let lastIndex = { simulation.nodes[leader].replica?.raft.log.lastIndex ?? 0 }
        let last = lastIndex()
        try #require(simulation.run(withinMilliseconds: 3000) { lastIndex() > last }, "it never ends")
        let renewal = ClientRequest.Body.read(.renew([claim]), .linearizable)
        guard case .renewed([nil]) = try simulation.ask(renewal, at: leader) else {
            throw Violation("renewed, though it ends")
        }
    }

    /// The entry that ends the lease is in its log and may still be committed: so a renewal is either refused or worth its time.
    @Test(.slow) func aLeaderThatIsToStopStillKnowsWhichLeasesEnd() throws {
        let simulation = try Simulation.formed()
        let claim = LeaseClaim(name: Self.name, token: try Self.token(Self.grant(), simulation))
        let renewal = ClientRequest.Body.read(.renew([claim]), .linearizable)
        simulation.run(forMilliseconds: Self.milliseconds)
        let (leader, followers) = try simulation.roles()
        for follower in followers { simulation.nodes[follower].diskMicroseconds = 3_000_000...3_000_000 }
        let lastIndex = { simulation.nodes[leader].replica?.raft.log.lastIndex ?? 0 }
        let last = lastIndex()
        try #require(simulation.run(withinMilliseconds: 3000) { lastIndex() > last }, "it never ends")
        simulation.stop(leader)
        guard case .renewed([Self.milliseconds]) = try simulation.ask(renewal, at: followers[0]) else { return }
        for follower in followers { simulation.nodes[follower].diskMicroseconds = nil }
        simulation.run(forMilliseconds: Self.milliseconds / 2)
        #expect(try Self.token(renewal, simulation) == claim.token, "renewed, and lost")
    }

    /// The entry that ends its lease is stuck: only its own renewal is too late.
    @Test(.slow) func aLateRenewalHoldsNobodyUp() throws {
        let simulation = try Simulation.formed()
        let late = LeaseClaim(name: Self.name, token: try Self.token(Self.grant(), simulation))
        let (leader, followers) = try simulation.roles()
        simulation.run(forMilliseconds: Self.milliseconds)
        let held = LeaseClaim(name: [0x68], token: try Self.token(Self.grant([0x68]), simulation))
        for follower in followers { simulation.nodes[follower].diskMicroseconds = 10_000_000...10_000_000 }
        let lastIndex = { simulation.nodes[leader].replica?.raft.log.lastIndex ?? 0 }
        let last = lastIndex()
        try #require(simulation.run(withinMilliseconds: 3000) { lastIndex() > last }, "it never ends")
        for _ in 0..<6 {
            for node in followers {
                simulation.submit(.read(.renew([late]), .linearizable), to: node)
                let answer = try simulation.ask(.read(.renew([held]), .linearizable), at: node)
                guard case .renewed([Self.milliseconds]) = answer else { throw Violation("\(answer)") }
                guard case .value = try simulation.ask(.read(.get(key: [1]), .linearizable), at: node) else {
                    throw Violation("no read is answered: \(simulation.troubles)")
                }
            }
            simulation.run(forMilliseconds: Self.milliseconds / 4)
        }
    }

    /// Whoever asks again with the same key may have slept in between.
    @Test(.slow) func aRepeatedRequestIsGrantedOnlyWhatLasts() throws {
        let simulation = try Simulation.formed()
        guard case .write(let grant, _) = Self.grant() else { throw Violation("no write") }
        let acquire = ClientRequest.Body.write(grant, key: IdempotencyKey(scope: [1], fingerprint: 1))
        let token = try Self.token(acquire, simulation)
        for round in 0..<6 {
            simulation.run(forMilliseconds: Self.milliseconds * 3 / 4)
            guard case .outcome(.lease(.granted(token, Self.milliseconds))) = try simulation.ask(acquire, at: round % 3)
            else { throw Violation("round \(round): \(simulation.troubles)") }
        }
        simulation.run(forMilliseconds: 3 * Self.milliseconds)
        guard case .outcome(.leaseLost) = try simulation.ask(acquire, at: 1) else { throw Violation("granted") }
        #expect(try Self.token(Self.grant(), simulation) > token)
        guard case .outcome(.leaseLost) = try simulation.ask(acquire, at: 2) else { throw Violation("two owners") }
    }

    /// The name and the token of two leases say nothing about either.
    @Test(.slow) func aWrongClaimRenewsNothing() throws {
        let simulation = try Simulation.formed()
        let token = try Self.token(Self.grant(), simulation)
        let renewal = ClientRequest.Body.read(.renew([LeaseClaim(name: [0x68], token: token)]), .linearizable)
        let hasEnded = { Self.known(simulation, at: 0) == 0 }
        simulation.run(forMilliseconds: 500)
        for round in 0..<12 where !hasEnded() {
            simulation.run(forMilliseconds: Self.milliseconds / 6)
            #expect(try Self.token(renewal, simulation) == 0, "round \(round)")
        }
        #expect(hasEnded(), "kept alive under another name")
    }

    /// No message takes more than so many leases, and a follower whose leader is silent collects them.
    @Test(.slow) func moreRenewalsThanAMessageTakesGoInSeveral() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        simulation.pause(leader)
        let claims = (0..<100_000).map { LeaseClaim(name: [0x68], token: .max - UInt64($0)) }
        let ids = (0..<12).map { _ in simulation.submit(.read(.renew(claims), .linearizable), to: followers[0]) }
        simulation.run(forMilliseconds: 200)
        simulation.resume(leader)
        try simulation.wait(withinMilliseconds: 2000) { ids.allSatisfy { simulation.answers[$0] != nil } }
        for id in ids {
            guard case .renewed(let times) = simulation.answers[id] else { throw Violation("no answer") }
            #expect(times.allSatisfy { $0 == nil })
        }
    }

    @Test(.slow) func withoutAMajorityNoneEndsAndANewLeaderBeginsAnew() throws {
        let simulation = try Simulation.formed()
        let token = try Self.token(Self.grant(), simulation)
        let (leader, followers) = try simulation.roles()
        for place in followers { simulation.kill(place) }
        simulation.run(forMilliseconds: 5 * Self.milliseconds)
        #expect(Self.known(simulation, at: leader) == token)
        simulation.kill(leader)
        for node in simulation.nodes { simulation.start(node.place) }
        try #require(simulation.run(withinMilliseconds: 5000) { simulation.leader != nil }, "\(simulation.troubles)")
        let begun = simulation.now
        let hasEnded = { simulation.nodes.contains { $0.isRunning && Self.known(simulation, at: $0.place) == 0 } }
        // Until it has applied its log a node knows of no lease.
        simulation.run(forMilliseconds: 500)
        try #require(simulation.run(withinMilliseconds: 3 * Self.milliseconds, until: hasEnded), "it never ended")
        #expect(simulation.now.milliseconds(since: begun) >= Self.milliseconds)
    }
}
