import Bytes
import Testing

@testable import StateMachine

@Suite struct SessionDeadlinesTests {
    @Test(arguments: [5, 2 * SessionDeadlines.maximumPostponed])
    func theOrderDoesNotDependOnWhenLogsAreReordered(logs: Int) {
        let seed = UInt64.random(in: 0..<1_000_000)
        var random = SeededRandom(seed: seed)
        var deadlines = SessionDeadlines()
        var model = [UInt64](repeating: 0, count: logs)
        for round in 0..<(logs < 10 ? 300 : 3) {
            for _ in 0..<2 * logs {
                let log = Int.random(in: 0..<logs, using: &random)
                let step = random.next() % 10
                let deadline = step == 0 ? 0 : step == 1 ? model[log] / 2 : model[log] + step - 2
                deadlines.move(KeyOrder.key(of: UInt64(log)), from: model[log], to: deadline)
                model[log] = deadline
            }
            let expected = model.indices.filter { model[$0] > 0 }.sorted { model[$0] < model[$1] }
            var found: [[UInt64]] = []
            deadlines.forEach { name, deadline in
                found.append([KeyOrder.head(of: name, from: 0), deadline])
                return true
            }
            #expect(found == expected.map { [UInt64($0), model[$0]] }, "seed \(seed)")
            #expect(deadlines.first ?? .max <= found.first?[1] ?? .max, "seed \(seed)")
            guard round % 3 == 2 else { continue }
            deadlines.reorder()
            #expect(deadlines.first == found.first?[1], "seed \(seed)")
        }
    }
}
