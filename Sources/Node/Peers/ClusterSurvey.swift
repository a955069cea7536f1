import API
import Diagnostics
import HTTP
import Reactor

/// Answers `GET /v1/cluster`: asks all members at once. Who asks meanwhile, or soon after, gets the same answer.
final class ClusterSurvey {
    typealias Completion = (ClusterHealth, _ encoded: HTTPResponse) -> Void

    /// The answers of the members to one question.
    private final class Round {
        var answers: [[UInt8]?]
        var missing: Int

        init(of count: Int) {
            answers = Array(repeating: nil, count: count)
            missing = count
        }
    }

    /// The time for which an answer holds, in nanoseconds.
    private static let interval: UInt64 = 500_000_000

    private let loop: EventLoop
    private let links: PeerLinks
    private var waiting: [Completion] = []
    /// The last response, the status that it is based on, and when it expires.
    private var last: (health: ClusterHealth, response: HTTPResponse, status: ReplicaStatus, end: UInt64)?

    /// The start of the last round, in monotonic nanoseconds.
    private(set) var begunAt: UInt64 = 0

    init(on loop: EventLoop, _ links: PeerLinks) {
        self.loop = loop
        self.links = links
    }

    /// - Parameter node: the state of this node, whose view of the members counts.
    func answer(_ node: NodeState, then completion: @escaping Completion) {
        if let last, loop.nowNanoseconds < last.end, last.status.leaderID == node.status.leaderID,
            last.status.faultTolerance == node.status.faultTolerance,
            last.status.configuration == node.status.configuration
        {
            return completion(last.health, last.response)
        }
        waiting.append(completion)
        guard waiting.count == 1 else { return }
        begunAt = loop.nowNanoseconds
        let peers = node.status.peers
        guard !peers.isEmpty else { return finish(node, []) }
        let round = Round(of: peers.count)
        for (place, peer) in peers.enumerated() {
            links.report(at: peer.address) { [weak self] answer in
                round.answers[place] = answer
                round.missing -= 1
                if round.missing == 0 { self?.finish(node, round.answers) }
            }
        }
    }

    private func finish(_ node: NodeState, _ answers: [[UInt8]?]) {
        let health = ClusterHealth(node, answers: answers)
        let response = health.response
        last = (health, response, node.status, loop.nowNanoseconds + ClusterSurvey.interval)
        for completion in exchange(&waiting, with: []) { completion(health, response) }
    }
}
