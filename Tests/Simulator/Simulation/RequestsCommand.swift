import API
import HTTP
import Raft
import Replica

/// Runs code of the daemon. Callgrind finds this function by its name, and counts only the instructions within it.
@inline(never) @_optimize(none)
func countedByCallgrind<Output>(_ work: () throws -> Output) rethrows -> Output { try work() }

/// `raftsim requests FILE...`: a deterministic workload, for counting instructions.
final class RequestsCommand {
    private let routes = Routes(
        of: .client, origins: OriginValidator(ownNames: [], hosts: .any, origins: .any), maxValueSize: 1 << 20)
    private let simulation: Simulation
    private var unanswered: Int = 0

    /// - Returns: the exit status.
    static func run(_ paths: [String], reading source: HistoryCommand.FileSource) -> Int32 {
        let command = RequestsCommand()
        for path in paths {
            do {
                var bytes: [UInt8] = []
                try source(path) { bytes += $0 }
                try command.serve(bytes)
            } catch {
                print("\(path): \(error)")
                return 1
            }
        }
        return 0
    }

    private init() {
        var settings = SimulationSettings()
        settings.replica = ReplicaSettings(raft: RaftSettings(), log: SegmentedLog.Settings(segmentSize: 9 << 20))
        // Fixed delays, so that an unrelated random draw does not change how inputs are batched.
        settings.network.delayMicroseconds = 200...200
        settings.diskMicroseconds = 300...300
        simulation = Simulation(settings, seed: 1)
        simulation.startAll()
        simulation.run(forMilliseconds: 3000)
    }

    /// Sends all requests in `bytes` to the leader at once, and waits for their responses.
    private func serve(_ bytes: [UInt8]) throws {
        guard let leader = simulation.leader else { throw Violation("the cluster has no leader") }
        var parser = RequestParser { [routes] in routes.policy(for: $0) }
        var offset: Int = 0
        while offset < bytes.count {
            let call: APICall = try countedByCallgrind {
                guard case .request(let request)? = try parser.next(bytes.span, from: &offset) else {
                    throw Violation("the last request is incomplete")
                }
                let (route, admitted) = try routes.admit(request, by: .anybody) { 0 }
                guard case .ask(let read) = route.action else { throw Violation("\(route.path.text) is not simulated") }
                return try admitted.call(read)
            }
            submit(call, to: leader.place)
        }
        guard simulation.run(withinMilliseconds: 5000, until: { unanswered == 0 }) else {
            throw simulation.violation ?? Violation("\(unanswered) requests got no response")
        }
    }

    private func submit(_ call: APICall, to node: Int) {
        unanswered += 1
        simulation.ask(call.question, at: node) { [self] answer in
            guard let answer else { return }
            unanswered -= 1
            if let next = call.followUp?(answer) { return submit(next, to: node) }
            countedByCallgrind {
                let response: HTTPResponse = call.respond(answer)
                var output: [UInt8] = []
                ResponseEncoder.append(response, isHead: false, connection: .goesOn, to: &output)
                if response.status.code >= 300 { simulation.fail(Violation(String(decoding: output, as: UTF8.self))) }
            }
        }
    }
}
