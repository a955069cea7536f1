import Bytes
import Diagnostics
import HTTP
import PeerProtocol
import Raft
import ReplicaTypes
import Requests
import StateMachine

@testable import API

/// `LogStreams` in front of a state machine. The test decides the time, and whether read barriers complete.
final class StreamWorld: ReplicaClient, StreamEnvironment {
    final class Client: StreamChannel {
        var isWritable: Bool { body.count < capacity }
        var capacity = Int.max
        var hasClientLeft = false
        weak var stream: LogStreams.Stream?
        private(set) var head: HTTPResponse?
        private(set) var body: [UInt8] = []
        private(set) var ending: StreamEnding?

        var text: String { String(decoding: body, as: UTF8.self) }
        var status: Int? { head.map { Int($0.status.code) } }
        var offset: String { self["Stream-Next-Offset"] ?? events.last?.id ?? "" }
        var events: [EventStreamParser.Event] {
            var parser = EventStreamParser()
            return parser.add(body)
        }
        var batches: [String] { events.filter { $0.name == "data" }.map(\.data) }

        subscript(header: String) -> String? { head?.headers.first { $0.name == header }?.value }

        func respond(_ response: HTTPResponse) { (head, body, ending) = (response, response.body, .complete) }
        func begin(_ head: HTTPResponse) { self.head = head }
        func write(_ bytes: [UInt8]) { body += bytes }
        func end(_ ending: StreamEnding) { self.ending = ending }
    }

    var api = APIWorld()
    var limits = LogStreams.Limits()
    var isCutOff = false
    private(set) lazy var streams = LogStreams(replica: self, openCalls: openCalls, environment: self, limits: limits)
    private(set) lazy var openCalls = OpenCalls(
        replica: self,
        tokens: TokenVerifier(self, wallClock: { 0 }, isOperatorToken: { _ in false }, hasDigest: { _, _ in false }),
        connections: 100)
    private var work: [() -> Void] = []
    private var barriers: [(Answer) -> Void] = []
    private var tick: (() -> Void)?

    init() { api.upgrade(to: .v8) }

    @discardableResult
    func ask(_ line: String, _ body: String? = nil, _ fields: [String] = []) throws -> String {
        defer { settle() }
        return try api.text(line, body, fields)
    }

    @discardableResult
    func write(_ members: String, _ fields: String...) throws -> String {
        try ask("POST /v1/sessions/r", "{\(members)}", fields)
    }

    /// Returns the `If-Lease` header.
    func lease(_ name: String) throws -> String {
        try ask("PUT /v1/leases/\(name)", #"{"owner":"o","ttl":10}"#)
        return "If-Lease: \(name);\(api.lastApplied)"
    }

    func release(_ name: String) throws {
        try ask("DELETE /v1/leases/\(name)?token=\(api.state.lease(Array(name.utf8))?.token ?? 0)")
    }

    func read(_ query: String, _ fields: String..., capacity: Int = .max) throws -> Client {
        let (client, routes) = (Client(), Routes.of())
        client.capacity = capacity
        do {
            let http = try request("GET /v1/sessions/r/stream?\(query)", fields, to: routes)
            let admitted = try routes.admit(http, by: api.caller) { 0 }.1
            client.stream = try streams.open(try StreamRequest(admitted), on: client)
        } catch let error as APIError {
            client.respond(error.response)
        }
        settle()
        return client
    }

    func pass(seconds: Int) {
        for _ in 0..<2 * seconds {
            nowNanoseconds += 500_000_000
            tick?()
            settle()
        }
    }

    func settle() {
        while !isCutOff, !barriers.isEmpty { barriers.removeFirst()(.revision(api.lastApplied)) }
        streams.applied()
        while !work.isEmpty { work.removeFirst()() }
    }

    var stateMachine: StateMachine { api.state }
    let isClosed = false
    let tokenStanding = TokenStanding.current
    let corruptionReason: String? = nil
    let standing = ReplicaStanding()
    func submit(_: AdmittedRequest, then completion: @escaping (Answer) -> Void) { barriers.append(completion) }
    func submit(_: AdminRequest, ageMilliseconds _: UInt64, then _: @escaping (AdminResponse) -> Void) -> () -> Void {
        {}
    }
    func audit(_: AuditEvent) {}
    func nodeState(clientAddress _: String?) -> NodeState { preconditionFailure("streams do not ask for it") }

    private(set) var nowNanoseconds: UInt64 = 0
    let shouldYield = false
    func begin(_: String) {}
    func deferLong(_ work: @escaping () -> Void) { self.work.append(work) }
    func startTimer(everyMilliseconds _: UInt64, _ tick: @escaping () -> Void) { self.tick = tick }
    func stopTimer() { tick = nil }
}
