import API
import Bytes
import HTTP
import Raft
import Replica
import StateMachine

/// Follows one reply by page, long poll or SSE, and reconnects to random nodes, also in the middle of an event.
///
/// Its entries must be a contiguous run of one epoch. It sees the end only after the last one, gets only failures that
/// the model confirms, and is disconnected by an isolated node within 4 s.
final class ReplyReader {
    private final class Channel: StreamChannel {
        let isWritable: Bool = true
        let hasClientLeft: Bool = false
        let node: SimulatedNode
        /// `nil` once the client has disconnected.
        weak var reader: ReplyReader?
        private var head: HTTPResponse = HTTPResponse(.ok)
        private var body: [UInt8] = []
        private var parser: EventStreamParser = EventStreamParser()

        init(_ reader: ReplyReader, to node: SimulatedNode) {
            self.reader = reader
            self.node = node
        }

        var isEvents: Bool { head.contentType == ServerSentEvents.head.contentType }

        func respond(_ response: HTTPResponse) {
            head = response
            body = response.body
            end(.complete)
        }

        func begin(_ head: HTTPResponse) { self.head = head }

        func write(_ bytes: [UInt8]) {
            guard isEvents else { return body += bytes }
            for event in parser.add(bytes) { reader?.receive(event, from: self) }
        }

        func end(_ ending: StreamEnding) {
            if !isEvents, ending == .complete { reader?.receive(head, body, from: node) }
            reader = nil
        }
    }

    private static let pollMilliseconds: UInt64 = 100

    private let name: [UInt8]
    private unowned let simulation: Simulation
    private var random: SeededRandom
    private var servers: [SimulatedLogStreams?]
    private var isRunning: Bool = true
    private var offset: String = "-1"
    private var count: UInt64 = 0
    private var hasSeenEnd: Bool = false
    /// Judged at the end, since the model follows a node only after its turn.
    private var claims: [(epoch: UInt64, text: String, holds: (ReplyModel.Epoch) -> Bool)] = []

    init(of name: [UInt8], in simulation: Simulation) {
        self.name = name
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
        servers = simulation.nodes.map { _ in nil }
        simulation.onTurnEnd.append { [weak self] in self?.servers[$0.place]?.applied() }
    }

    private var epoch: UInt64? { UInt64(offset.prefix(16), radix: 16) }

    /// True if it has all entries, and knows whether the log is closed or its writer is lost.
    var isCurrent: Bool {
        let conversations = simulation.model.conversations
        guard let log = conversations.logs[name] else { return epoch == nil }
        let hasEnded = log.status.closure != nil || conversations.isWriterLost(of: log)
        return (epoch == log.epoch || log.next == 0) && count == log.next && (hasSeenEnd || !hasEnded)
    }

    func finish() throws(Violation) {
        isRunning = false
        for (epoch, text, holds) in claims where simulation.model.replies.epochs[epoch].map(holds) != true {
            throw Violation("a reader of epoch \(epoch) wrongly received \(text)")
        }
    }

    // MARK: Connections

    func reconnect() {
        simulation.after(milliseconds: random.pick([1, 50, 400])) { [weak self] _ in
            if let self, isRunning { connect(to: random.pick(simulation.nodes)) }
        }
    }

    private func connect(to node: SimulatedNode) {
        guard node.isRunning, !node.isPaused else { return reconnect() }
        let server =
            servers[node.place].flatMap { $0.process.isRunning ? $0 : nil }
            ?? SimulatedLogStreams(on: node, in: simulation, stepBytes: random.pick([3, 40, 300]))
        servers[node.place] = server
        let mode = random.pick(["", "&live=long-poll", "&live=sse", "&live=sse&wait=1"])
        let channel = Channel(self, to: node)
        let target = "/v1/sessions/\(RequestTarget.percentEncoded(name))/stream?values=true&offset=\(offset)\(mode)"
        guard let stream = server.get(target, on: channel) else { return reconnect() }
        supervise(channel, stream, server, isolatedFor: 0)
    }

    private func supervise(
        _ channel: Channel, _ stream: LogStreams.Stream, _ server: SimulatedLogStreams, isolatedFor milliseconds: UInt64
    ) {
        guard isRunning, channel.reader != nil, server.process.isRunning, milliseconds > 0 || random.chance(97) else {
            channel.reader = nil
            server.streams.close(stream)
            return reconnect()
        }
        if milliseconds > 4000 { simulation.fail(Violation("\(channel.node.nodeID) is isolated, but still streams")) }
        let next = channel.isEvents && isIsolated(channel.node) ? milliseconds + Self.pollMilliseconds : 0
        simulation.after(milliseconds: Self.pollMilliseconds) { [weak self] _ in
            self?.supervise(channel, stream, server, isolatedFor: next)
        }
    }

    private func isIsolated(_ node: SimulatedNode) -> Bool {
        !node.isPaused && node.replica?.raft.configuration.quorum ?? 0 > 1
            && simulation.nodes.allSatisfy {
                $0 === node || !$0.isRunning || simulation.network.isCut(from: node.place, to: $0.place)
            }
    }

    // MARK: Responses

    private func receive(_ event: EventStreamParser.Event, from channel: Channel) {
        let value = parse(Array(event.data.utf8))
        advance(to: event.id, by: value.array ?? [])
        if let control = value.object, control["streamClosed"] == true {
            noteEnd(isStopped: control["stopped"] == true)
        }
        noteFailure(value, from: channel.node)
        if random.chance(5) { channel.reader = nil }
    }

    private func receive(_ head: HTTPResponse, _ body: [UInt8], from node: SimulatedNode) {
        func header(_ name: String) -> String? { head.headers.first { $0.name == name }?.value }
        let value = body.isEmpty ? .null : parse(body)
        advance(to: header("Stream-Next-Offset"), by: value.array ?? [])
        if header("Stream-Closed") != nil { noteEnd(isStopped: header("Stream-Stopped") != nil) }
        noteFailure(value, from: node)
    }

    private func parse(_ text: [UInt8]) -> JSONValue {
        do { return try JSONParser.parse(text) } catch {
            simulation.fail(Violation("a stream has invalid JSON: \(error)"))
        }
        return .null
    }

    private func advance(to next: String?, by values: [JSONValue]) {
        let previous = epoch
        offset = next ?? offset
        if previous ?? epoch != epoch { claim("a change of the epoch") { _ in false } }
        for value in values {
            claim("\(value) as entry \(count)") { [count] epoch in
                guard count < epoch.log.next, let message = epoch.log.entries[Int(count)].message else { return false }
                return message.data.elementsEqual(value.encoded)
            }
            count += 1
            hasSeenEnd = false
            simulation.counters.add(.tokenRead)
        }
    }

    private func noteEnd(isStopped: Bool) {
        hasSeenEnd = true
        simulation.counters.add(isStopped ? .replyStopped : .replyCompleted)
        claim("the end after \(count) entries") { [count] in
            $0.log.next == count && $0.log.status.closure?.isStopped == isStopped
        }
    }

    private func noteFailure(_ value: JSONValue, from node: SimulatedNode) {
        switch value.object?["code"]?.string {
        case nil, "unavailable", "overloaded": break
        case "writer_lost":
            hasSeenEnd = true
            simulation.counters.add(.writerLost)
            claim("a lost writer after \(count) entries") { [count] in $0.lostAt.contains(count) }
        case "log_reset", "not_found":
            let applied = node.replica?.stateMachine.lastApplied ?? 0
            claim("\(value) at index \(applied)") { $0.endedAt <= applied }
            if epoch != nil { simulation.counters.add(.logReset) }
            offset = "-1"
            count = 0
            hasSeenEnd = false
        default: simulation.fail(Violation("a reader received \(value)"))
        }
    }

    private func claim(_ text: String, _ holds: @escaping (ReplyModel.Epoch) -> Bool) {
        if let epoch { claims.append((epoch, text, holds)) }
    }
}
