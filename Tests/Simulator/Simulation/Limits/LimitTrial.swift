import API
import Bytes
import Etcd
import EtcdAPI
import HTTP
import MCP
public import Raft
import Replica
import ReplicaTypes
import StateMachine

/// Sends ``LimitRequests`` through the shipped APIs to a simulated cluster, and checks the ``Readability`` of all that
/// results. Then every node must start again from its disk.
public final class LimitTrial {
    private final class Channel: EtcdChannel {
        let encoding = Encoding.json
        let isMultiplexed = true
        let isWritable = true
        let hasClientLeft = false
        private(set) var end: EtcdError??

        func send(_: [UInt8]) {}
        func finish(_ error: EtcdError?) { end = .some(error) }
    }

    private let simulation: Simulation
    private let draw: LimitDraws
    private let routes = Routes(
        of: .client, origins: OriginValidator(ownNames: [], hosts: .any, origins: .any),
        maxValueSize: LimitRequests.maxValueSize)
    private let tools = RequestHandler(version: Version.current, maxValueSize: LimitRequests.maxValueSize)
    private var node: SimulatedNode

    /// - Parameter format: the disk format at which the cluster is held.
    public init(seed: UInt64, format: DiskFormat) {
        var settings = SimulationSettings()
        settings.hasModel = false
        settings.replica = ReplicaSettings(raft: RaftSettings(), log: SegmentedLog.Settings(segmentSize: 1 << 20))
        settings.replica.snapshotEntries = 2000
        simulation = Simulation(settings, seed: seed)
        for node in simulation.nodes { node.maxFormat = format }
        draw = LimitDraws(seed: seed)
        node = simulation.nodes[0]
    }

    /// - Parameter rounds: of all requests. In the first, each is exactly at its limits, and must be accepted.
    public func run(rounds: Int) throws(Violation) {
        simulation.startAll()
        simulation.run(forMilliseconds: 3000)
        for round in 0...rounds {
            draw.beginRound(isExact: round == 0 || round == rounds)
            var rejections: [String] = []
            let requests = LimitRequests(draw: draw)
            // Tokens come last, since etcd's API then needs one.
            for (number, step) in (round < rounds ? requests.writes : requests.tokens).enumerated() {
                let request = step(try settledState())
                node = simulation.random.pick(simulation.nodes)
                if let reason = try send(request), draw.isExact {
                    rejections.append("\("\(request)".prefix(50)) is rejected: \(reason.prefix(200))")
                }
                if number % 8 == 7 { try Readability.check(try settledState()) }
            }
            guard rejections.isEmpty else { throw Violation(rejections.joined(separator: "; ")) }
        }
        try Readability.check(try settledState())
        for node in simulation.nodes { simulation.crash(node.place) }
        simulation.startAll()
        // discarded: only a failure counts
        _ = try settledState()
    }

    /// The state once all members have applied the leader's log.
    private func settledState() throws(Violation) -> StateMachine {
        try wait { simulation.hasConverged }
        let states = simulation.nodes.compactMap(\.replica?.stateMachine)
        guard let state = states.first, states.allSatisfy({ $0.hash == state.hash }) else {
            throw Violation("the states differ: \(simulation.states)")
        }
        return state
    }

    private func wait(until isDone: () -> Bool) throws(Violation) {
        guard simulation.run(withinMilliseconds: 30_000, until: isDone) else {
            throw simulation.violation ?? Violation("the cluster makes no progress: \(simulation.states)")
        }
    }

    /// - Returns: the reason if the request is rejected.
    private func send(_ request: LimitRequests.Request) throws(Violation) -> String? {
        do {
            return switch request {
            case .rest(let line, let body, let isIdempotent): try send(line, body, isIdempotent: isIdempotent)
            case .mcp(let tool, let arguments): try call(tool: tool, arguments)
            case .etcd(let method, let message): try call(etcd: method, message)
            }
        } catch let violation as Violation {
            throw violation
        } catch let error as APIError {
            return String(decoding: error.response.body, as: UTF8.self)
        } catch {
            return "\(error)"
        }
    }

    private func send(_ line: String, _ body: String, isIdempotent: Bool) throws -> String? {
        let key = draw.serial()
        let head =
            ["\(line) HTTP/1.1", "Host: node", "Content-Type: application/json", "Content-Length: \(body.utf8.count)"]
            + (isIdempotent
                ? ["Idempotency-Key: \(key)\(String(repeating: "k", count: max(0, draw.count(255) - key.count)))"] : [])
        let bytes = Array((head + ["", body]).joined(separator: "\r\n").utf8)
        var parser = RequestParser { [routes] in routes.policy(for: $0) }
        var offset = 0
        guard case .request(let request)? = try parser.next(bytes.span, from: &offset) else { return "incomplete" }
        let (route, admitted) = try routes.admit(request, by: .nodeOperator) { 0 }
        guard case .ask(let read) = route.action else { throw Violation("\(route.path.text) is not simulated") }
        var call = try admitted.call(read)
        var answer = try ask(call.question)
        while let next = call.followUp?(answer) {
            call = next
            answer = try ask(call.question)
        }
        let response = call.respond(answer)
        return response.status.code < 300 ? nil : String(decoding: response.body, as: UTF8.self)
    }

    private func call(tool: String, _ arguments: String) throws -> String? {
        let text =
            #"{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"\#(tool)","arguments":\#(arguments)}}"#
        guard case .request(let request) = try RPCMessage(JSONParser.parse(Array(text.utf8))) else {
            return "no request"
        }
        let work = try tools.work(for: request, RequestContext(revision: .july2026, sessionLog: nil, caller: .anybody))
        guard case .ask(let body, let reply) = work, case .result(let result) = reply(try ask(body)) else {
            return "\(work)"
        }
        return try JSONParser.parse(result).object?["isError"] == true ? String(decoding: result, as: UTF8.self) : nil
    }

    private func call(etcd method: String, _ message: String) throws(Violation) -> String? {
        let host = SimulatedEtcdServer(on: node, in: simulation)
        let channel = Channel()
        let call = EtcdCall(
            .named(Array("/etcdserverpb.\(method)".utf8)), on: channel, of: host.server,
            TokenVerifier.Credentials(authorization: .none, commonName: nil), requiresLeader: false)
        host.server.begin(call)
        call.receive(Array(message.utf8)[...])
        try wait { channel.end != nil }
        // Its timer would keep it for the rest of the run.
        host.stopTimer()
        return channel.end?.map { "\($0)" }
    }

    private func ask(_ body: ClientRequest.Body) throws(Violation) -> Answer {
        var received: Answer?
        simulation.ask(body, at: node.place) { received = $0 }
        try wait { received != nil }
        guard let received else { invariantFailure("the wait has ended without an answer") }
        if case .outcome(let outcome) = received { try Readability.check(outcome) }
        return received
    }
}
