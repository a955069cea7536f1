import Reactor
import Testing

@testable import Node

@Suite struct ChunkBudgetTests {
    @Test func oneTransferGetsHalfAndWhoStandsStillMakesRoomForWhoWaits() throws {
        let loop = try EventLoop()
        let budget = ChunkBudget(on: loop, capacity: 4, patienceMilliseconds: 20)
        let shares = (0..<4).map { _ in ChunkBudget.Share() }
        #expect([0, 0, 0, 1, 2, 3].map { budget.take(for: shares[$0]) } == [true, true, false, true, true, false])
        var events: [String] = []
        shares[0].onOverdue = {
            events.append("overdue")
            budget.close(shares[0])
        }
        shares[3].onTurn = { events.append("turn \(budget.take(for: shares[3]))") }
        loop.run()
        #expect(events == ["overdue", "turn true"])
        try loop.close()
    }
}
