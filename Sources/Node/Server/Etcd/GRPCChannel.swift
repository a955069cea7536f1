import API
import Bytes
import Etcd
import EtcdAPI
import HTTP
import HTTP2
import Transport

/// A call of etcd's API on a stream of HTTP/2.
final class GRPCChannel: EtcdChannel {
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
    private let server: EtcdServer
    private var call: EtcdCall?
    /// The beginning of the next request.
    private var input: ArraySlice<UInt8> = []
    private var hasSent = false

    static func service(of server: EtcdServer) -> HTTP2Service {
        HTTP2Service(keeping: Field.names, claims: claims) { event, session in
            switch event {
            case .request(let stream): GRPCChannel(stream, session, server).begin()
            case .data(let stream, let bytes): of(stream)?.receive(bytes)
            case .end(let stream): of(stream)?.call?.receiveEnd()
            case .drained(let stream): of(stream)?.call?.becameWritable()
            case .closed(let stream): of(stream)?.call.take()?.close()
            }
        }
    }

    /// Requests of web pages are left to the routes, which check their origin.
    private static func claims(_ stream: HTTP2Stream) -> Bool {
        guard stream.fields[Field.origin.rawValue] == nil else { return false }
        return GRPC.isCall(
            path: stream.fields[Field.path.rawValue] ?? [], contentType: stream.fields[Field.contentType.rawValue])
    }

    private static func of(_ stream: HTTP2Stream) -> GRPCChannel? {
        stream.context.map { unsafeDowncast($0, to: GRPCChannel.self) }
    }

    private init(_ stream: HTTP2Stream, _ session: HTTP2Session, _ server: EtcdServer) {
        (self.stream, self.session, self.server) = (stream, session, server)
    }

    private subscript(field: Field) -> [UInt8]? { stream.fields[field.rawValue] }

    private func begin() {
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
        (self.call, stream.context) = (call, self)
        server.begin(call)
    }

    private func reject(_ status: String, _ error: EtcdError, _ more: [HTTP2Field] = []) {
        let head: [HTTP2Field] = [(":status", status), ("content-type", "application/grpc")]
        session.finish(stream, HTTP2Fields(head + more + GRPC.status(error)))
    }

    private func receive(_ bytes: [UInt8]) {
        guard let call, call.isOpen else { return }
        if input.isEmpty { input = bytes[...] } else { input += bytes }
        call.attempt { () throws(EtcdError) in
            while let message = try GRPC.takeMessage(from: &input, maximumSize: server.maximumMessageBytes) {
                call.receive(message)
            }
            if !input.isEmpty { try call.receivePart(byteCount: input.count) }
        }
        if !call.isOpen { input = [] }
    }

    var encoding: Encoding { .protobuf }
    var isMultiplexed: Bool { true }
    var hasClientLeft: Bool { false }
    /// On a crowded connection each stream gets one message at a time.
    var isWritable: Bool { stream.pendingBytes < (session.pendingBytes < GRPCChannel.freeBytes ? 16 << 10 : 1) }

    func needsPermit(for byteCount: Int) -> Bool { session.pendingBytes + byteCount > GRPCChannel.freeBytes }

    func reserve(_ byteCount: Int, then granted: @escaping (ResponseBudget.Permit) -> Void) {
        session.account.reserve(
            byteCount, isStreamed: hasSent, while: { [self] in call?.isOpen == true }, then: granted)
    }

    func send(_ message: consuming [UInt8]) {
        hasSent = true
        session.write(GRPC.frame(message), to: stream, head: GRPCChannel.head)
    }

    func send(pieces: [[UInt8]], holding permit: ResponseBudget.Permit?) {
        hasSent = true
        for piece in [GRPC.prefix(byteCount: pieces.byteCount)] + pieces {
            session.write(piece, to: stream, head: GRPCChannel.head)
        }
        permit?.keep(pieces)
        if let permit { session.hold(permit, for: stream) }
    }

    func finish(_ error: EtcdError?) {
        guard error != nil || !hasSent else { return session.finish(stream, GRPCChannel.success) }
        session.finish(
            stream,
            HTTP2Fields((hasSent ? [] : GRPCChannel.headFields) + (error.map(GRPC.status) ?? [("grpc-status", "0")])))
    }
}
