import API
import Bytes
import HTTP
import Links
import MCP
import Members
import PeerProtocol
import Raft
import Reactor
import Replica
import Transport

/// The connections to other nodes: one for each address and channel, opened on demand. Performs `Effect.send` and reports the results.
final class PeerLinks {
    private enum Lane: Hashable {
        case channel(Channel)
        /// The request of this node to become a member.
        case join
        /// Messages of clients whose streams are at another node.
        case relay
        /// Questions that must be answered at once.
        case report
    }

    private struct Key: Hashable {
        let address: String
        let lane: Lane
    }

    /// The error code with which a node rejects its peers' messages while it reads its directory.
    static let startingCode: String = "starting"
    private static let headers = [HTTPHeader("Content-Type", PeerPath.contentType)]
    private static let reportPath = "/raft/report"

    private let loop: EventLoop
    private let resolver: NameResolver
    /// Only for its settings, its members and its time limits.
    private let replica: Replica
    private var random: SeededRandom
    private var clients: [Key: HTTPClient] = [:]
    private var joinAddresses = JoinAddresses()
    /// Nil for connections without TLS.
    private var tls: ClientTLS?

    /// Called with the answer to each message, or its failure.
    var onInput: ((Input) -> Void)?

    init(on loop: EventLoop, resolver: NameResolver, replica: Replica, random: SeededRandom) {
        self.loop = loop
        self.resolver = resolver
        self.replica = replica
        self.random = random
    }

    private var settings: ReplicaSettings { replica.settings }

    /// By address: the reason why new connections fail in TLS. Only these lanes are tried regularly, and so are current.
    var tlsFailures: [String: String] {
        var failures: [String: String] = [:]
        for lane in [Lane.report, .channel(.check), .channel(.control)] {
            for (key, client) in clients where key.lane == lane {
                if let failure = client.tlsFailure { failures[key.address] = failure }
            }
        }
        return failures
    }

    func send(_ request: PeerRequest, to address: String, _ channel: Channel, _ context: SendContext) {
        guard let client = client(for: Key(address: address, lane: .channel(channel))) else {
            onInput?(.sendFailed(context, .notSent(reason: "\(address) is not a valid address")))
            return
        }
        let message = HTTPClientRequest(
            .post, PeerPath(request.body).rawValue, headers: PeerLinks.headers,
            body: PeerCodec.encode(request))
        let recipient = request.header.recipient
        if case .query = context, channel == .administration { followHello(to: address, with: client) }
        if case .discovery = context, address == settings.join?.target {
            return greetJoinTarget(message, with: client, context)
        }
        client.send(message, timeoutMilliseconds: timeout(of: .channel(channel))) { [weak self] result in
            let input = PeerLinks.input(from: result, of: client.serverNames, context)
            // Somebody else has the IP address that the name had, and would keep this connection alive for ever.
            if case .success = result, !input.isAnswer(of: recipient) { client.followName() }
            if channel == .check { client.reconnect() }
            self?.onInput?(input)
        }
    }

    /// - Parameter skipped: the addresses that have led to this node itself.
    private func greetJoinTarget(
        _ hello: HTTPClientRequest, with client: HTTPClient, _ context: SendContext, skipped: Int = 0
    ) {
        client.send(hello, timeoutMilliseconds: timeout(of: .channel(.control))) { [weak self] result in
            guard let self else { return }
            let input = PeerLinks.input(from: result, of: client.serverNames, context)
            if case .success = result, !input.isAnswer(of: .none) { client.followName() }
            if case .peerResponse(let response, _) = input,
                joinAddresses.skips(response.header, own: replica.identity.instance, of: client),
                skipped < client.otherAddresses.count
            {
                return greetJoinTarget(hello, with: client, context, skipped: skipped + 1)
            }
            onInput?(input)
        }
    }

    private func followHello(to address: String, with client: HTTPClient) {
        if address == settings.join?.target, let chosen = joinAddresses.chosen { client.prefer(chosen) }
    }

    /// Asks another node to add this one to its cluster.
    func requestJoin(at address: String, _ call: JoinCall, completion: @escaping (JoinAnswer) -> Void) {
        let key = Key(address: address, lane: .join)
        guard let client = client(for: key) else {
            return completion(.unreachable(reason: "\(address) is not a valid address"))
        }
        followHello(to: address, with: client)
        client.send(call.request, timeoutMilliseconds: timeout(of: .join)) { [weak self] result in
            self?.clients.removeValue(forKey: key)?.close()
            let answer = JoinCall.answer(from: result)
            self?.joinAddresses.note(answer)
            completion(answer)
        }
    }

    /// Forwards a client's message to the node that holds its stream.
    /// - Parameter completion: called with the response for the client.
    func relay(_ message: RelayedMessage, to address: String, completion: @escaping (HTTPResponse) -> Void) {
        guard let client = client(for: Key(address: address, lane: .relay)) else {
            return completion(message.response(to: RelayedMessage.unknownSession))
        }
        client.send(message.request, timeoutMilliseconds: timeout(of: .relay)) { result in
            switch result {
            case .success(let response):
                let type = response.headers.first("content-type")
                let retry = response.headers.first("retry-after").map { [HTTPHeader("Retry-After", $0)] } ?? []
                completion(HTTPResponse(response.status, contentType: type, headers: retry, body: response.body))
            // The node has gone, and the stream with it.
            case .failure(.refused): completion(message.response(to: RelayedMessage.unknownSession))
            case .failure(let error) where !error.mayHaveBeenReceived:
                let refused = APIError.unavailable("the node that holds the stream cannot be reached: \(error)")
                completion(message.response(to: refused))
            case .failure(let error):
                let refused = APIError(
                    .gatewayTimeout, "outcome_unknown",
                    "the node that holds the stream did not respond, and may have received the message: \(error)")
                completion(message.response(to: refused))
            }
        }
    }

    /// Asks a member what it tells of itself.
    /// - Parameter completion: called with the body of its answer; with nil if it has not answered in time.
    func report(at address: String, path: String = reportPath, completion: @escaping ([UInt8]?) -> Void) {
        guard let client = client(for: Key(address: address, lane: .report)) else {
            return loop.defer { completion(nil) }
        }
        client.send(
            HTTPClientRequest(.get, path), timeoutMilliseconds: timeout(of: .report)
        ) { result in
            switch result {
            case .success(let response) where [.ok, .notFound].contains(response.status): completion(response.body)
            case .success, .failure: completion(nil)
            }
        }
    }

    /// Sends a request whose response does not matter.
    func notify(
        _ address: String, of request: HTTPClientRequest, timeoutMilliseconds: UInt64, completion: @escaping () -> Void
    ) {
        guard let client = client(for: Key(address: address, lane: .report)) else { return loop.defer(completion) }
        client.send(request, timeoutMilliseconds: timeoutMilliseconds) { _ in completion() }
    }

    /// Asks a node for its version. Its report needs no token.
    /// - Parameter completion: called with nil if it has not told in time.
    func release(at address: String, completion: @escaping (String?) -> Void) {
        report(at: address) { body in
            // discarded: what is no JSON names no version
            completion(body.flatMap { try? JSONParser.parse($0) }?.object?["version"]?.string)
        }
    }

    /// Makes new connections with this TLS, in place of the present ones.
    func use(_ tls: ClientTLS?) {
        self.tls = tls
        for client in clients.values { client.tls = tls }
    }

    /// Closes all connections; pending requests fail.
    func close() {
        for client in clients.values { client.close() }
        clients = [:]
        resolver.close()
    }

    /// - Parameter names: the names in the certificate of the node that has answered; empty without TLS.
    private static func input(
        from result: Result<HTTPClientResponse, HTTPClientError>, of names: [String], _ context: SendContext
    ) -> Input {
        switch result {
        case .failure(let error):
            let reason = error.description
            return .sendFailed(context, error.mayHaveBeenReceived ? .lost(reason: reason) : .notSent(reason: reason))
        case .success(let response):
            guard response.status == .ok else {
                if let advice = JoinCall.portAdvice(for: response) {
                    return .sendFailed(context, .lost(reason: advice))
                }
                // discarded: a proxy's error page has no code
                if (try? JSONParser.parse(response.body))?.object?["code"]?.string == startingCode {
                    return .sendFailed(context, .starting(reason: "it is starting"))
                }
                let line = response.body.prefix(200).prefix { $0 != UInt8(ascii: "\n") }
                let text = Printable.text(String(decoding: line, as: UTF8.self))
                let reason = "responded with status \(response.status.code): \(text)"
                return .sendFailed(
                    context, .lost(reason: reason))
            }
            do {
                let answer = try PeerCodec.decodeResponse(response.body)
                let sender = answer.header.sender.nodeID
                guard names.isEmpty || names.contains(sender.lowercased()) else {
                    return .sendFailed(
                        context,
                        .lost(reason: "\(sender) presented a certificate for \(names.joined(separator: ", "))"))
                }
                return .peerResponse(answer, context)
            } catch {
                return .sendFailed(context, .lost(reason: "sent an invalid response: \(error)"))
            }
        }
    }

    private func client(for key: Key) -> HTTPClient? {
        if let client = clients[key] { return client }
        let client = makeClient(for: key.address)
        switch key.lane {
        case .channel(let channel): client?.progress = progressTimeouts(of: channel, to: key.address)
        case .report, .relay: client?.progress = progressTimeouts(of: nil, to: key.address)
        case .join: break
        }
        clients[key] = client
        return client
    }

    private func progressTimeouts(of channel: Channel?, to address: String) -> ProgressTimeouts {
        let progress: ProgressTimeouts = ProgressTimeouts(roundTrips: PeerTimeouts.roundTrips)
        progress.timeoutExtension = { [replica, loop] in
            replica.timeoutExtension(for: channel, to: address, now: Instant(nanoseconds: loop.nowNanoseconds))
        }
        progress.onSlowTransfer = { [weak self] transfer in
            guard let instance = self?.replica.instance(at: address) else { return }
            self?.onInput?(.slowTransfer(instance, channel, isCongested: transfer.isCongested))
        }
        return progress
    }

    /// - Returns: nil for an invalid address.
    private func makeClient(for address: String) -> HTTPClient? {
        guard let target = HostPort(address) else { return nil }
        var options = HTTPClientOptions()
        options.limits.bodyBytes = PeerCodec.maximumFrameSize
        options.connectTimeoutMilliseconds = settings.raft.electionTimeoutMaxMilliseconds
        options.backoffMinMilliseconds = 20
        options.backoffMaxMilliseconds = settings.raft.electionTimeoutMinMilliseconds
        options.tls = tls
        options.userTimeoutMilliseconds = UInt32(clamping: 4 * settings.raft.electionTimeoutMaxMilliseconds)
        return HTTPClient(
            on: loop, resolver: resolver, host: target.host, port: target.port, options: options,
            random: SeededRandom(seed: random.next()))
    }

    /// The time limit for a response, which progress restarts on all lanes but `join`.
    private func timeout(of lane: Lane) -> UInt64 {
        switch lane {
        case .channel(let channel): replica.settings.timeouts.milliseconds(for: channel)
        case .join: JoinCall.timeoutMilliseconds
        case .relay: settings.requestTimeoutMilliseconds
        case .report: max(300, settings.raft.electionTimeoutMinMilliseconds)
        }
    }
}

extension Input {
    /// - Parameter instance: `.none` for any node.
    fileprivate func isAnswer(of instance: InstanceID) -> Bool {
        guard case .peerResponse(let answer, _) = self else { return false }
        return instance == .none || answer.header.sender.instance == instance
    }
}
