import API
import Etcd
import EtcdAPI
import HTTP
import Transport

/// A call of etcd's API as one request of HTTP, in JSON.
final class GatewayChannel: EtcdChannel {
    let conditionHeader: String?
    private let handle: ResponseHandle
    /// `nil` for a call with one response, and once it is over.
    private var streaming: EtcdCall?
    /// Begun with the first message, so that a failure before it has a status of its own.
    private var stream: ResponseStream?

    private init(_ request: APIRequest, _ handle: ResponseHandle) {
        conditionHeader = Gateway.conditionHeader(of: request)
        self.handle = handle
    }

    static func serve(_ request: APIRequest, _ handle: ResponseHandle, by server: EtcdServer) {
        let (channel, method, headers) = (
            GatewayChannel(request, handle), EtcdMethod.at(Gateway.call(of: request)), request.http.headers
        )
        let credentials = TokenVerifier.Credentials(
            authorization: .init(etcd: headers.firstBytes("authorization")), commonName: handle.client.commonName)
        let call = EtcdCall(
            method, on: channel, of: server, credentials,
            requiresLeader: headers.first("grpc-metadata-hasleader", isIgnoringCase: "true"))
        if method.shape == .stream || method.shape == .bidirectional { channel.streaming = call }
        handle.onClose { call.close() }
        server.begin(call)
        if method.shape == .bidirectional {
            for message in Gateway.messages(in: request.http.body, limit: EtcdCall.maximumWaiting + 1) {
                call.receive(message)
            }
            call.receiveEnd()
        } else {
            call.receive(request.http.body[...])
        }
    }

    var encoding: Encoding { .json }
    var isMultiplexed: Bool { false }
    var origin: ClientOrigin? { handle.client.origin }
    var isWritable: Bool { stream?.isWritable ?? true }
    var hasClientLeft: Bool { handle.hasClientEnded }
    var hasClientDisconnected: Bool { handle.hasClientDisconnected }
    var inputAgeMilliseconds: UInt64 { handle.inputAgeMilliseconds }

    func onInputEnd(_ hook: @escaping () -> Void) { handle.onInputEnd(hook) }

    func needsPermit(for byteCount: Int) -> Bool { byteCount > ResponseHandle.largeBytes }

    func reserve(_ byteCount: Int, then granted: @escaping (ResponseBudget.Permit) -> Void) {
        handle.reserve(byteCount, isStreamed: streaming != nil, then: granted)
    }

    func send(_ message: [UInt8]) {
        guard streaming != nil else { return handle.respond(.json(.ok, message), holding: nil) }
        openStream().write(Gateway.line(message))
    }

    func send(pieces: [[UInt8]], holding permit: ResponseBudget.Permit?) {
        guard streaming != nil else { return handle.respond(.json(.ok, pieces: pieces), holding: permit) }
        openStream().write(pieces: Gateway.line(pieces: pieces), holding: permit)
    }

    private func openStream() -> ResponseStream {
        let opened: ResponseStream = stream ?? handle.stream(Gateway.streamHead, isLive: true, onEvent: take)
        stream = opened
        return opened
    }

    func finish(_ error: EtcdError?) {
        guard streaming.take() != nil else { return error.map { handle.respond(Gateway.response(to: $0)) } ?? () }
        guard let stream else { return handle.respond(error.map(Gateway.response) ?? Gateway.streamHead) }
        if let error { stream.write(Gateway.line(error)) }
        stream.end()
    }

    private func take(_ event: ResponseStream.Event) {
        switch event {
        case .writable: streaming?.becameWritable()
        case .stalled: streaming?.finish(EtcdError(.unavailable, "the client has not read the stream for too long"))
        // `OpenCalls` ends the call.
        case .serverStops, .clientEnded: break
        case .closed: streaming.take()?.close()
        }
    }
}
