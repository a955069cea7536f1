import HTTP
import Reactor
import Transport

/// One request that is sent to several nodes.
///
/// A silent node keeps its request while others are asked, since it may be looking for a leader.
final class Inquiry {
    struct Answer {
        let address: Endpoint
        let result: Result<HTTPClientResponse, HTTPClientError>
    }

    /// The minimum time limit of an attempt. A node searches for a leader before it refuses; to give up earlier would leave the outcome
    /// unknown.
    private static let leastMilliseconds: UInt64 = 2_000
    private static let marginMilliseconds: UInt64 = 500

    private let nodes: NodeClients
    private let request: HTTPClientRequest
    /// The nodes that have not answered, with the time at which they were asked.
    private var asked: [Endpoint: UInt64] = [:]
    private var answers: [Answer] = []
    /// The time of the slowest answer, which the next may need, too.
    private var slowestMilliseconds: UInt64 = 0

    init(_ nodes: NodeClients, _ request: HTTPClientRequest) {
        self.nodes = nodes
        self.request = request
    }

    /// True if any node has not answered yet, or its answer has not been taken.
    var isOpen: Bool { !asked.isEmpty || !answers.isEmpty }

    /// True if this node was asked and has not answered yet.
    func awaits(_ address: Endpoint) -> Bool { asked[address] != nil }

    /// Sends the request to a node.
    /// - Parameter milliseconds: the remaining time of the command.
    func ask(_ address: Endpoint, within milliseconds: UInt64) {
        asked[address] = nodes.loop.nowNanoseconds
        let patience = max(milliseconds, Self.leastMilliseconds, slowestMilliseconds + Self.marginMilliseconds)
        nodes.send(request, to: address, timeoutMilliseconds: patience) { [weak self] in self?.take($0, from: address) }
    }

    /// Waits for the next answers, up to the given time.
    func takeAnswers(within milliseconds: UInt64) -> [Answer] {
        if answers.isEmpty { nodes.pause(milliseconds: milliseconds) }
        defer { answers = [] }
        return answers
    }

    private func take(_ result: Result<HTTPClientResponse, HTTPClientError>, from address: Endpoint) {
        let since = asked.removeValue(forKey: address) ?? nodes.loop.nowNanoseconds
        if case .success = result {
            slowestMilliseconds = max(slowestMilliseconds, (nodes.loop.nowNanoseconds - since) / 1_000_000)
        }
        answers.append(Answer(address: address, result: result))
        nodes.loop.stop()
    }
}
