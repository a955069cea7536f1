import API
import DataFiles
import Etcd
import EtcdAPI
import HTTP
import Raft
import Reactor
import Requests
import Startup
import StateMachine
import TLS
import Testing
import Transport

@testable import Node

/// Every kind of long-running call against every reason to end it.
@Suite struct OpenCallsTests {
    enum Call: CaseIterable {
        case watch, mcpStream, leaseWait, backup, upload, download
        case gatewayWatch, gatewayLock, gatewaySnapshot, grpcWatch, grpcLock, grpcSnapshot

        /// True if a stopping node lets it run until the grace period is over.
        var isFinite: Bool { [.backup, .upload, .download, .gatewaySnapshot, .grpcSnapshot].contains(self) }
    }

    enum Reason: CaseIterable { case tokenRevoked, stateCorrupt, nodeStops }

    /// A client of gRPC that reads nothing.
    private final class Channel: EtcdChannel {
        let encoding = Encoding.json
        let isMultiplexed = true
        let hasClientLeft = false
        var isWritable = true
        var error: EtcdError?

        func send(_: [UInt8]) { isWritable = false }

        func finish(_ error: EtcdError?) { self.error = error }
    }

    private static let token = "raftd_0000000000000001_" + String(repeating: "5", count: 32)
    private static let lock = #"{"name":"bQ==","lease":1}"#

    private static let largeState = Result { try state(isLarge: true) }

    private static func state(isLarge: Bool) throws -> StateMachine {
        var state = StateMachine()
        let instance = PortWorld.instance
        let member = Member(number: 1, nodeID: "n1", address: "n:1", instance: instance, isLearner: false)
        let configuration = ConfigurationCodec.encode(Configuration(clusterID: instance, members: [member]))
        state.apply(LogEntry(term: 1, index: 1, kind: .configuration, payload: configuration))
        let digest = try #require(ContentDigest(bytes: Array(0..<32)))
        let manifest = Manifest(chunks: [Chunk(id: digest, size: 10)], digest: digest, type: [97])
        let secret = AccessToken.Secret(id: 1, digest: SHA256.digest(Array(Self.token.utf8)))
        for operation: Operation in [
            .contents(.put(heap: [104], manifest, .none, .init(holders: [instance], sweep: 0))),
            .lease(.grant(name: [119], owner: [97], value: [], milliseconds: 60_000)),
            .etcd(.grant(.with { ($0.id, $0.ttl) = (1, 60) })),
            .etcd(.operation(.put(.with { $0.key = Array("m/holder".utf8) }))),
            .token(.create(name: [97], secret, .everything, expiresAt: nil, by: [])),
        ] {
            #expect(state.perform(operation) != nil)
        }
        guard isLarge else { return state }
        // More than the socket buffers hold.
        for place in 0..<24 { state.put("large/\(place)", Array(repeating: 1, count: 1 << 20)) }
        return state
    }

    /// - Returns: a function that describes how the call has ended, or returns `nil` while it runs.
    private func begin(_ call: Call, in world: PortWorld) throws -> () -> String? {
        func http(_ target: String, _ method: HTTPMethod = .get, _ body: String = "") -> () -> String? {
            let headers = [
                HTTPHeader("Authorization", "Bearer \(Self.token)"), HTTPHeader("Content-Type", "application/json"),
            ]
            let reply = world.get(target, headers, method, body: Array(body.utf8))
            return {
                reply.end.map { _ in reply.isWhole ? "\(reply.status ?? 0) \(reply.body.suffix(400).text)" : "reset" }
            }
        }
        func grpc(_ path: String, _ body: String) throws -> () -> String? {
            let (channel, server) = (Channel(), try #require(world.server?.etcd))
            let credentials = TokenVerifier.Credentials(
                authorization: .init(etcd: ArraySlice(Self.token.utf8)), commonName: nil)
            let call = EtcdCall(.at(ArraySlice(path.utf8)), on: channel, of: server, credentials, requiresLeader: false)
            server.begin(call)
            call.receive(ArraySlice(body.utf8))
            return { channel.error?.message }
        }
        let watch = #"{"create_request":{"key":"YQ=="}}"#
        return switch call {
        case .watch: http("/v1/watch?prefix=")
        case .mcpStream: http("/sse")
        case .leaseWait: http("/v1/leases/w", .put, #"{"owner":"b","ttl":60,"wait":20}"#)
        case .backup: http("/v1/backup")
        case .upload: http("/v1/heaps/new", .put, String(repeating: "x", count: 2 << 20))
        case .download: http("/v1/heaps/h")
        case .gatewayWatch: http("/v3/watch", .post, watch)
        case .gatewayLock: http("/v3/lock/lock", .post, Self.lock)
        case .gatewaySnapshot: http("/v3/maintenance/snapshot", .post, "{}")
        case .grpcWatch: try grpc("watch", watch)
        case .grpcLock: try grpc("lock/lock", Self.lock)
        case .grpcSnapshot: try grpc("maintenance/snapshot", "{}")
        }
    }

    /// The text that the client gets for each reason, in the order of their cases.
    private func endings(of call: Call) -> [String] {
        switch call {
        case .watch: ["unauthorized", "differs", "retry:"]
        case .mcpStream: ["retry:", "retry:", "retry:"]
        case .leaseWait: ["403", "differs", "409"]
        case .backup: ["reset", "reset", "reset"]
        case .upload, .download: ["401", "differs", "shutting down"]
        case .gatewayWatch, .gatewayLock, .gatewaySnapshot, .grpcWatch, .grpcLock, .grpcSnapshot:
            ["invalid auth token", "differs", "server stopped"]
        }
    }

    @Test(.serialized, arguments: Call.allCases, Reason.allCases) func theCallEnds(call: Call, reason: Reason) throws {
        let world = try PortWorld(transport: call == .mcpStream ? .serverSentEvents : .streamableHTTP)
        let openCalls = try #require(world.server?.openCalls)
        world.state =
            try [.backup, .gatewaySnapshot].contains(call) ? Self.largeState.get() : Self.state(isLarge: false)
        world.replica.holdsAnswers = true
        let ending = try begin(call, in: world)
        let isOpen = {
            world.replica.releaseAllButContents()
            return openCalls.count == 1
        }
        world.when(isOpen) {
            world.applied()
            #expect(openCalls.count == 1 && ending() == nil)
            switch reason {
            case .tokenRevoked: world.state.perform(.token(.revoke(name: [97])))
            case .stateCorrupt: world.replica.corruptionReason = "the state differs"
            case .nodeStops:
                openCalls.beginStopping()
                #expect(openCalls.count == (call.isFinite ? 1 : 0))
                openCalls.finishStopping()
            }
            world.applied()
            #expect(openCalls.count == 0)
        }
        world.when({ ending() != nil }) {}
        try world.run()
        let expected = endings(of: call)[try #require(Reason.allCases.firstIndex(of: reason))]
        #expect(ending()?.contains(expected) == true, "\(ending() ?? "it goes on")")
    }
}

extension ArraySlice<UInt8> {
    fileprivate var text: String { String(decoding: self, as: UTF8.self) }
}
