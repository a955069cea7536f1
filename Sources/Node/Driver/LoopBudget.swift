import Reactor
import Replica

/// Gives each task of the replica a slice of each turn.
final class LoopBudget: TurnBudget {
    private let loop: EventLoop
    private var slices: [TimeSlice] = ReplicaTask.allCases.map { _ in TimeSlice() }

    init(on loop: EventLoop) { self.loop = loop }

    func allows(_ task: ReplicaTask) -> Bool { !slices[task.rawValue].isSpent(on: loop) }

    func begin(_ activity: String) { loop.begin(activity) }

    func rename(_ activity: String) { loop.rename(activity) }
}
