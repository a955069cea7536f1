import Reactor
import Testing

@testable import Node

@Suite struct ChunkBudgetTests {
    /// Shares that hold one chunk at a time, and record what the budget tells them.
    private final class World {
        let loop: EventLoop
        let budget: ChunkBudget
        let shares = (0..<6).map { _ in ChunkBudget.Share() }
        var events: [String] = []

        init(_ limits: ChunkBudget.Limits) throws {
            loop = try EventLoop()
            budget = ChunkBudget(on: loop, limits)
            for (number, share) in shares.enumerated() {
                share.onTurn = { [unowned self] in events.append("turn \(number) \(take(number))") }
                share.onEviction = { [unowned self] in
                    events.append("evicted \(number)")
                    budget.release(of: share)
                    return true
                }
                share.onRejection = { [unowned self] in
                    events.append("\($0) \(number)")
                    budget.close(share)
                }
            }
        }

        func take(_ number: Int) -> Bool { budget.take(for: shares[number]) }

        /// Runs until nobody is queued.
        func run() -> [String] {
            events = []
            loop.run()
            return events
        }
    }

    @Test func oneTransferGetsHalfAndOnlyABlockedOneIsEvicted() throws {
        let world = try World(ChunkBudget.Limits(chunks: 4, graceMilliseconds: 5))
        #expect([0, 0, 0, 1, 2, 3].map(world.take) == [true, true, false, true, true, false])
        world.budget.setBlocked(true, world.shares[2])
        #expect(world.run() == ["evicted 2", "turn 3 true"])
        try world.loop.close()
    }

    @Test func aTransferWhoseTurnDoesNotComeIsRejected() throws {
        let world = try World(ChunkBudget.Limits(chunks: 1, graceMilliseconds: 5, queueMilliseconds: 10))
        #expect([0, 1].map(world.take) == [true, false])
        #expect(world.run() == ["overdue 1"])
        try world.loop.close()
    }

    @Test func beyondTheLimitTheLongestStalledTransferEnds() throws {
        let world = try World(ChunkBudget.Limits(chunks: 1, evictedTransfers: 1, graceMilliseconds: 5))
        #expect([0, 1].map(world.take) == [true, false])
        world.budget.setBlocked(true, world.shares[0])
        #expect(world.run() == ["evicted 0", "turn 1 true"])
        world.budget.setBlocked(true, world.shares[1])
        #expect(!world.take(2))
        #expect(world.run() == ["evicted 1", "tooSlow 0", "turn 2 true"])
        try world.loop.close()
    }

    @Test func theNewestTransferOvertakesABurst() throws {
        let world = try World(ChunkBudget.Limits(chunks: 1, graceMilliseconds: 5))
        #expect((0..<6).map(world.take) == [true, false, false, false, false, false])
        for share in world.shares { world.budget.setBlocked(true, share) }
        #expect(world.run().filter { $0.hasPrefix("turn") } == [1, 2, 5, 3, 4].map { "turn \($0) true" })
        try world.loop.close()
    }

    @Test func newAndEvictedTransfersAlternate() throws {
        let world = try World(ChunkBudget.Limits(chunks: 1, graceMilliseconds: 5))
        for share in world.shares { world.budget.setBlocked(true, share) }
        #expect((0..<4).map(world.take) == [true, false, false, false])
        #expect(world.run().last == "turn 3 true")
        #expect([0, 1, 2, 4, 5].map(world.take) == [false, false, false, false, false])
        #expect(world.run().filter { $0.hasPrefix("turn") } == [4, 0, 5, 1, 2].map { "turn \($0) true" })
        try world.loop.close()
    }
}
