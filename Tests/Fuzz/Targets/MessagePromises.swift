import API
import Bytes
import MCP
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// The promises to an MCP client that sends its messages on a connection of its own, one a line.
enum MessagePromises {
    /// A request is answered once, with its own id; whatever else comes is answered once or not at all; all that is sent is JSON-RPC.
    static func check(_ bytes: [UInt8]) throws {
        let handler = RequestHandler(version: "1", maxValueSize: 1 << 10)
        var protocolState = MCPProtocolState(
            handler, sessionLog: nil, ownLog: Array("own".utf8), pageBytes: 1 << 10, caller: .anybody)
        var state = StateMachine()
        for line in bytes.split(separator: UInt8(ascii: "\n"), maxSplits: 64) {
            let line = Array(line)
            let steps = protocolState.receive(line)
            let expected = request(line)
            var answers = 0
            for step in steps {
                switch step {
                case .send(let message):
                    answers += 1
                    try checkAnswer(message, to: expected)
                case .perform(let call):
                    answers += 1
                    try promise(call.request.id == expected?.id, "another request is carried out than was asked for")
                    let reply = try reply(to: call.work, &state)
                    try checkAnswer(RPCText.answer(call.request.id, reply), to: expected)
                case .performAll(let batch): try check(batch, &state)
                case .cancel: try promise(expected == nil, "a request cancels")
                case .beginNotifying: try promise(expected?.method == "initialize", "told of changes unasked")
                }
            }
            if expected != nil { try promise(answers == 1, "a request has \(answers) answers") }
            try promise(answers <= 1, "a message has \(answers) answers")
        }
    }

    private static func check(_ batch: PreparedBatch, _ state: inout StateMachine) throws {
        try promise(batch.items.count <= RPCBatch.maximumCount, "a batch of \(batch.items.count)")
        for item in batch.items {
            switch item {
            case .success(let call):
                try checkAnswer(RPCText.answer(call.request.id, try reply(to: call.work, &state)), to: call.request)
            case .failure(let failure):
                let request = failure.id.map { RPCRequest(id: $0, method: "", params: JSONObject()) }
                try checkAnswer(RPCText.failure(failure.id, failure.error), to: request)
            }
        }
    }

    /// The request that a line is, if it is one.
    private static func request(_ line: [UInt8]) -> RPCRequest? {
        // discarded: what is no JSON, or no message, is no request
        guard let value = try? JSONParser.parse(line), case .request(let request)? = try? RPCMessage(value) else {
            return nil
        }
        return request
    }

    private static func checkAnswer(_ bytes: [UInt8], to request: RPCRequest?) throws {
        let message: JSONObject?
        do throws(JSONParser.Failure) {
            message = try JSONParser.parse(bytes).object
        } catch {
            throw BrokenPromise("an answer that is no JSON: \(error)")
        }
        guard let message, message["jsonrpc"] == "2.0", let id = message["id"] else {
            throw BrokenPromise("an answer that is no JSON-RPC: \(String(decoding: bytes, as: UTF8.self))")
        }
        try promise((message["result"] == nil) != (message["error"] == nil), "an answer is a result or an error")
        if let request { try promise(id == request.id.value, "an answer to another request") }
    }

    /// The reply of a cluster of one to a piece of work.
    private static func reply(to work: Work, _ state: inout StateMachine) throws(RPCError) -> Reply {
        switch work {
        case .answer(let reply): return reply
        case .ask(.read(.excerpt(let query), _), let reply): return reply(.excerpt([], of: state.heap(query.heap)))
        case .ask(.read(let query, _), let reply): return reply(state.answer(query))
        case .ask(.write(let operation, let key), let reply),
            .ask(.contents(.store(_, let operation, let key)), let reply):
            let command = Command(operation, idempotencyKey: key)
            let payload = Command.payload(timestamp: 1, commandBytes: command.encode())
            let entry = LogEntry(term: 1, index: state.lastApplied + 1, kind: .command, payload: payload)
            return reply(state.apply(entry).map { .outcome($0) } ?? .failed(.outcomeUnknown(reason: "no outcome")))
        case .subscribe, .listen, .ask(.contents, _): return .done
        }
    }
}
