import API
import Reactor
import Requests
import StateMachine
import Testing
import Tiers

@testable import Node

/// Thousands of streams hold up nobody: what one turn does for them is counted, since times depend on the machine.
@Suite struct EventStreamsTests {
    @Test func aChangeCostsNothingForThoseWhomItDoesNotConcern() throws {
        let world = try PortWorld()
        let streams = try #require(world.server?.streams)
        let watches = (0..<40).map { world.get("/v1/watch?prefix=\($0)/") }
        var before = 0
        world.when({ watches.allSatisfy { $0.text.contains("progress") } }) {
            before = streams.steps
            world.put("7/a")
        }
        world.when({ watches[7].changes.count == 1 }) {
            #expect(streams.steps - before == 1, "only the one that it concerns is asked")
            for place in 0..<1000 { world.put("8/\(place)") }
            before = streams.steps
        }
        world.when({ watches[8].changes.count == 1000 }) {
            #expect(watches.enumerated().allSatisfy { $0.offset == 7 || $0.offset == 8 || $0.element.changes.isEmpty })
            #expect(streams.steps - before < 20, "many changes are taken together")
        }
        try world.run()
    }

    @Test func othersGetTheirTurnWhileManyStreamsAreServed() throws {
        let world = try PortWorld()
        let streams = try #require(world.server?.streams)
        let watches = (0..<45).map { _ in world.get("/v1/watch?prefix=") }
        var (last, largest, probes, isCounting) = (0, 0, 0, false)
        /// Runs between two slices, as any other long work.
        func probe() {
            largest = max(largest, streams.steps - last)
            (last, probes) = (streams.steps, probes + 1)
            if isCounting { world.loop.deferLong(probe) }
        }
        world.when({ watches.allSatisfy { $0.text.contains("progress") } }) {
            (last, isCounting) = (streams.steps, true)
            world.loop.deferLong(probe)
            world.put("a")
        }
        world.when({ watches.allSatisfy { $0.changes.count == 1 } }) {
            isCounting = false
            #expect(
                probes > 45 / EventStreams.sliceWork && largest <= EventStreams.sliceWork, "\(largest) steps at once")
        }
        try world.run()
    }

    /// The history is longer than a page, and holds nothing for the client.
    @Test(.slow) func anOldPositionIsReachedAPageAtATime() throws {
        let world = try PortWorld()
        let streams = try #require(world.server?.streams)
        for place in 0..<20_000 { world.state.put("other/\(place)", []) }
        let watch = world.get("/v1/watch?prefix=own/&from_revision=1")
        var steps = 0
        world.when({ watch.status == 200 && streams.steps >= 5 }) {
            steps = streams.steps
            world.put("own/a")
        }
        world.when({ watch.changes.count == 1 }) {
            #expect(steps >= 5, "20,000 changes were looked at in \(steps) steps")
        }
        try world.run()
    }

    @Test func whoFollowsTheSameIsFoundOnce() {
        final class Follower {}
        var index = InterestIndex<Follower>()
        let (all, own, exact, lists) = (Follower(), Follower(), Follower(), Follower())
        func scope(_ name: String, isPrefix: Bool = true) -> AccessRules.Scope {
            AccessRules.Scope(resource: .keys, name: Array(name.utf8), isPrefix: isPrefix)
        }
        let interests: [(Follower, Interest)] = [
            (all, Interest([scope("")])), (own, Interest([scope("a/"), scope("a/b")])),
            (exact, Interest([scope("a/b", isPrefix: false)])), (lists, Interest(lists: true)),
        ]
        for (follower, interest) in interests { index.add(follower, interest) }
        func found(_ name: String, _ resource: AccessRules.Resource = .keys) -> [ObjectIdentifier] {
            index.beginSearch()
            var found: [ObjectIdentifier] = []
            for _ in 0..<2 {
                index.forEachFollower(of: resource, Array(name.utf8)[...]) { found.append(ObjectIdentifier($0)) }
            }
            return found
        }
        #expect(found("b") == [ObjectIdentifier(all)])
        #expect(found("a/c") == [all, own].map(ObjectIdentifier.init))
        #expect(found("a/b") == [exact, all, own, own].map(ObjectIdentifier.init))
        #expect(
            found("a/b", .sessions).isEmpty
                && index.listFollowers.map(ObjectIdentifier.init) == [ObjectIdentifier(lists)])
        for (follower, interest) in interests { index.remove(follower, interest) }
        #expect(found("a/b").isEmpty && index.listFollowers.isEmpty && !index.follows(.keys))
    }
}
