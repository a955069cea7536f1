import API
import HTTP
import Reactor
import Requests
import StateMachine
import Testing
import Transport

@testable import Node

/// Who gets a lease of those who wait for it.
@Suite struct LeaseWaitsTests {
    private static let name: [UInt8] = [0x77]

    private func grantToAnother(in world: PortWorld) throws -> UInt64 {
        let grant = LeaseCommand.grant(name: Self.name, owner: [0x61], value: [], milliseconds: 60_000)
        #expect(world.state.perform(.lease(grant)) != nil)
        return try #require(world.state.lease(Self.name)?.token)
    }

    private func release(_ token: UInt64, in world: PortWorld) {
        #expect(world.state.perform(.lease(.release(LeaseClaim(name: Self.name, token: token)))) != nil)
        world.applied()
    }

    private func wait(as owner: String, in world: PortWorld) -> Reply {
        world.get(
            "/v1/leases/w", [HTTPHeader("Content-Type", "application/json")], .put,
            body: Array(#"{"owner":"\#(owner)","ttl":60,"wait":20}"#.utf8))
    }

    private func owner(in world: PortWorld) -> String? {
        world.state.lease(Self.name).map { String(decoding: $0.owner, as: UTF8.self) }
    }

    /// Each attempt is an entry of the log.
    @Test func aFreeLeaseIsAskedForByTheFirstAlone() throws {
        let world = try PortWorld()
        let token = try grantToAnother(in: world)
        var replies: [Reply] = []
        for number in 1...5 {
            world.when({ world.replica.asked.count == number - 1 }) {
                replies.append(wait(as: "w\(number)", in: world))
            }
        }
        world.when({ world.replica.asked.count == 5 }) { [loop = world.loop] in
            // The answer to the last one is on its way.
            loop.defer { loop.defer { release(token, in: world) } }
        }
        for number in 1...5 {
            world.when({ replies[number - 1].isWhole }) {
                #expect(owner(in: world) == "w\(number)" && replies[number - 1].status == 200)
                #expect(world.replica.asked.count == 5 + number)
                if let token = world.state.lease(Self.name)?.token { release(token, in: world) }
            }
        }
        try world.run()
    }

    @Test func whoWaitsToTheEndIsToldWhoHoldsItNow() throws {
        let world = try PortWorld()
        let token = try grantToAnother(in: world)
        let first = wait(as: "w1", in: world)
        var second: Reply?
        world.when({ world.replica.asked.count == 1 }) { second = wait(as: "w2", in: world) }
        world.when({ world.replica.asked.count == 2 }) { [loop = world.loop] in
            loop.defer { loop.defer { release(token, in: world) } }
        }
        world.when({ first.isWhole }) { world.server?.openCalls.beginStopping() }
        world.when({ second?.isWhole ?? false }) {}
        try world.run()
        #expect(second?.status == 409 && second?.text.contains(#""owner":"w1""#) == true)
    }

    @Test func aClientThatHasGoneGetsNoLease() throws {
        let world = try PortWorld()
        let token = try grantToAnother(in: world)
        let gone = wait(as: "gone", in: world)
        var others: [Reply] = []
        world.when({ world.replica.asked.count == 1 }) {
            gone.client.close()
            others.append(wait(as: "next", in: world))
        }
        // What is asked after an answer comes after the end of the first.
        world.when({ world.replica.asked.count == 2 }) { others.append(wait(as: "last", in: world)) }
        world.when({ world.replica.asked.count == 3 }) { [loop = world.loop] in
            loop.defer { loop.defer { release(token, in: world) } }
        }
        world.when({ others.first?.isWhole ?? false }) {}
        try world.run()
        #expect(owner(in: world) == "next")
    }
}
