import Replica

/// A budget that allows one, two or three steps of each task in a turn.
final class ShortTurns: TurnBudget {
    private var turn: Int = 0
    private var steps: [Int] = ReplicaTask.allCases.map { _ in 0 }

    func beginTurn() {
        turn += 1
        for task in steps.indices { steps[task] = 0 }
    }

    func allows(_ task: ReplicaTask) -> Bool {
        steps[task.rawValue] += 1
        return steps[task.rawValue] <= 1 + turn % 3
    }

    func begin(_: String) {}

    func rename(_: String) {}
}
