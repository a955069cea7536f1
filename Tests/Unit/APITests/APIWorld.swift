import Bytes
import HTTP
import Raft
import Replica
import ReplicaTypes
import Requests
import StateMachine

@testable import API

extension Routes {
    /// Of a port that no browser calls.
    static func of(_ port: Route.Ports = .client, maxValueSize: Int = 4096) -> Routes {
        Routes(
            of: port, origins: OriginValidator(ownNames: [], hosts: .any, origins: .any), maxValueSize: maxValueSize,
            maxAppendSize: 20_000)
    }

    /// What a request asks of the replica.
    func call(
        _ line: String, _ fields: [String] = [], body: [UInt8] = [], by caller: Caller = .anybody, now: UInt64 = 0
    ) throws -> APICall {
        let (route, admitted) = try admit(try request(line, fields, body: body, to: self), by: caller, clock: { now })
        guard case .ask(let read) = route.action else { throw NoRequest(text: "\(line) asks nothing") }
        return try admitted.call(read)
    }
}

/// The API before a state machine, without sockets and without consensus.
struct APIWorld {
    private(set) var state = StateMachine()
    private(set) var entries: [LogEntry] = []
    /// The leader's time, in Unix milliseconds.
    var time: UInt64 = 1_700_000_000_123
    /// The sender of the requests.
    var caller = Caller.anybody
    private let routes = Routes.of()

    var lastApplied: LogIndex { state.lastApplied }

    /// - Parameter body: JSON; `nil` for none.
    mutating func ask(_ line: String, _ body: String? = nil, _ fields: [String] = []) throws -> HTTPResponse {
        let fields = fields + (body == nil ? [] : ["Content-Type: application/json"])
        do {
            let call = try routes.call(line, fields, body: Array((body ?? "").utf8), by: caller, now: time)
            return call.respond(answer(try caller.admit(call.question)))
        } catch let error as APIError {
            return error.response
        } catch let error as Forbidden {
            return APIError(error).response
        }
    }

    /// The status and the body of the answer.
    mutating func text(_ line: String, _ body: String? = nil, _ fields: [String] = []) throws -> String {
        let response = try ask(line, body, fields)
        return "\(response.status.code) \(String(decoding: response.body, as: UTF8.self))"
    }

    mutating func upgrade(to format: DiskFormat = .v7) { _ = answer(.write(.upgrade(to: format))) }

    mutating func expire() { _ = answer(.write(.expireSessions)) }

    private mutating func answer(_ body: ClientRequest.Body) -> Answer {
        switch body {
        case .write(let operation, let key):
            let command = Command(operation, idempotencyKey: key)
            let entry = LogEntry(
                term: 1, index: state.lastApplied + 1, kind: .command,
                payload: Command.payload(timestamp: time, commandBytes: command.encode()))
            entries.append(entry)
            guard let outcome = state.apply(entry) else { return .revision(0) }
            if case .queue(.claimed(let claim)) = outcome, case .queue(let command) = operation {
                return state.answer(.queue(.claimed(command.queue, claim)))
            }
            guard case .lease(.grantedBefore(let token)) = outcome else { return .outcome(outcome) }
            return state.answer(.regrant(LeaseClaim(name: operation.grantedLease ?? [], token: token)))
        case .read(let query, _): return state.answer(query)
        case .contents: return .failed(.unavailable(reason: "there is no disk here"))
        }
    }
}
