import API
import Bytes
import Etcd
import EtcdAPI
import HTTP
import HTTP2
import Transport

/// A call of etcd's API on a stream of HTTP/2. The stream's context is the call.
///
/// Two references fit into the call's existential, so a channel takes no allocation.
struct GRPCChannel: EtcdChannel {
    private enum Field: Int {
        case path, contentType, timeout, hasLeader, token, authorization, origin

        static let names = [":path", "content-type", "grpc-timeout", "hasleader", "token", "authorization", "origin"]
    }

    /// The bytes that may wait for a connection outside of the server's budget.
    private static let freeBytes: Int = 256 << 10
    private static let headFields: [HTTP2Field] = [(":status", "200"), ("content-type", "application/grpc")]
    private static let head = HTTP2Fields(headFields)
    private static let success = HTTP2Fields([("grpc-status", "0")])

    private let stream: HTTP2Stream
    private let session: HTTP2Session

    static func service(of server: EtcdServer) -> HTTP2Service {
        HTTP2Service(keeping: Field.names, claims: claims) { event, session in
            switch event {
            case .request(let stream): GRPCChannel(stream: stream, session: session).begin(at: server)
            case .data(let stream, let bytes): call(on: stream)?.receive(framed: bytes)
            case .end(let stream): call(on: stream)?.receiveEnd()
            case .drained(let stream): call(on: stream)?.becameWritable()
            case .closed(let stream): call(on: stream)?.close()
            }
        }
    }

    /// Requests of web pages are left to the routes, which check their origin.
    private static func claims(_ stream: HTTP2Stream) -> Bool {
        guard stream.fields[Field.origin.rawValue] == nil else { return false }
        return GRPC.isCall(
            path: stream.fields[Field.path.rawValue] ?? [], contentType: stream.fields[Field.contentType.rawValue])
    }

    private static func call(on stream: HTTP2Stream) -> EtcdCall? {
        stream.context.map { unsafeDowncast($0, to: EtcdCall.self) }
    }

    private subscript(field: Field) -> [UInt8]? { stream.fields[field.rawValue] }

    private func begin(at server: EtcdServer) {
        guard GRPC.isContentType(self[.contentType]) else {
            return reject("415", EtcdError(.invalidArgument, "a gRPC call needs the content type application/grpc"))
        }
        guard stream.isPost else {
            return reject("405", EtcdError(.internal, "a gRPC call needs the method POST"), [("allow", "POST")])
        }
        let authorization = HTTPRequest.Authorization(etcd: (self[.token] ?? self[.authorization])?[...])
        let method: EtcdMethod = .named(self[.path] ?? [])
        let timeout: UInt64? = self[.timeout].flatMap(GRPC.milliseconds)
        let call = EtcdCall(
            method, on: self, of: server, .init(authorization: authorization, commonName: session.client.commonName),
            requiresLeader: self[.hasLeader]?.elementsEqual("true".utf8) == true, timeoutMilliseconds: timeout)
        if let error = method.rejection { return call.finish(error) }
        guard timeout != 0 else { return call.finish(.deadlineExceeded) }
        stream.context = call
        server.begin(call)
    }

    private func reject(_ status: String, _ error: EtcdError, _ more: [HTTP2Field] = []) {
        let head: [HTTP2Field] = [(":status", status), ("content-type", "application/grpc")]
        session.finish(stream, HTTP2Fields(head + more + GRPC.status(error)))
    }

    var encoding: Encoding { .protobuf }
    var isMultiplexed: Bool { true }
    var origin: ClientOrigin? { session.client.origin }
    var hasClientLeft: Bool { false }
    /// On a crowded connection each stream gets one message at a time.
    var isWritable: Bool { stream.pendingBytes < (session.pendingBytes < GRPCChannel.freeBytes ? 16 << 10 : 1) }
    var hasClientDisconnected: Bool { session.hasClientClosed }
    var inputAgeMilliseconds: UInt64 { session.client.inputAgeMilliseconds }

    func needsPermit(for byteCount: Int) -> Bool { session.pendingBytes + byteCount > GRPCChannel.freeBytes }

    func reserve(_ byteCount: Int, then granted: @escaping (ResponseBudget.Permit) -> Void) {
        session.account.reserve(
            byteCount, isStreamed: stream.hasResponded, while: { [stream] in Self.call(on: stream)?.isOpen == true },
            then: granted)
    }

    func send(_ message: consuming [UInt8]) {
        session.write(GRPC.frame(message), to: stream, head: GRPCChannel.head)
    }

    func send(pieces: [[UInt8]], holding permit: ResponseBudget.Permit?) {
        for piece in [GRPC.frame([], byteCount: pieces.byteCount)] + pieces {
            session.write(piece, to: stream, head: GRPCChannel.head)
        }
        permit?.keep(pieces)
        if let permit { session.hold(permit, for: stream) }
    }

    func finish(_ error: EtcdError?) {
        guard error != nil || !stream.hasResponded else { return session.finish(stream, GRPCChannel.success) }
        let head: [HTTP2Field] = stream.hasResponded ? [] : GRPCChannel.headFields
        session.finish(stream, HTTP2Fields(head + (error.map(GRPC.status) ?? [("grpc-status", "0")])))
    }
}
