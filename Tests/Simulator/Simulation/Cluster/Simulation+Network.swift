import Links
import PeerProtocol
import Raft
import Replica

// Requests and answers between nodes: each request has one end, an answer or a failure.

extension Simulation {
    func send(
        _ request: PeerRequest, from node: SimulatedNode, to address: String, _ channel: Channel, _ context: SendContext
    ) {
        check(request, survives: { try PeerCodec.decodeRequest(PeerCodec.encode($0)) })
        guard let recipient = machine(at: address)?.place else {
            return deliverLater(.sendFailed(context, .notSent(reason: "unknown host \(address)")), to: node)
        }
        guard !network.refuses(channel, from: node.place) else {
            return deliverLater(.sendFailed(context, .notSent(reason: "connect to \(address): refused")), to: node)
        }
        let opened = SimulatedNetwork.Exchange(
            sender: node.place, boot: node.boot, recipient: recipient, context: context, channel: channel, sentAt: now)
        let exchange = network.open(opened)
        if let links { return links.send(request, as: opened, id: exchange, now: now, using: &random) }
        let limit = channel == .administration ? network.settings.administrationTimeoutMicroseconds : nil
        let timeout = now.advanced(byMicroseconds: limit ?? network.settings.timeoutMicroseconds)
        queue.add(.failure(.lost(reason: "no answer in time"), exchange: exchange), at: timeout)
        if network.losesRequest?(request, node.place, recipient) == true { return }
        let copies = isDuplicated(request) ? 2 : 1
        if copies > 1 { counters.add(.duplicate) }
        for _ in 0..<copies {
            let time = network.arrival(
                from: node.place, to: recipient, channel, lossRate: network.settings.requestLossRate, now: now,
                using: &random)
            if time == nil { noteLoss(from: node.place, to: recipient) }
            if let time { queue.add(.request(request, exchange: exchange, recipient: recipient), at: time) }
        }
    }

    /// Fails the run unless the message decodes to what was encoded.
    private func check<Message: Equatable>(_ message: Message, survives roundTrip: (Message) throws -> Message) {
        do {
            let decoded = try countedByCallgrind { try roundTrip(message) }
            if decoded != message { fail(Violation("\(message) arrives as \(decoded)")) }
        } catch {
            fail(Violation("\(message) cannot be decoded: \(error)"))
        }
    }

    /// The machine that an address leads to.
    func machine(at address: String) -> SimulatedNode? {
        nodes.first { $0.address == address || $0.aliases.contains(address) }
    }

    /// Consensus must bear any request twice. Commands come over connections that deliver once: their retries are the replica's own.
    private func isDuplicated(_ request: PeerRequest) -> Bool {
        if case .propose = request.body { return false }
        let rate = network.settings.duplicationRate
        return rate > 0 && Double.random(in: 0..<1, using: &random) < rate
    }

    private func noteLoss(from sender: Int, to recipient: Int) {
        guard network.isCut(from: sender, to: recipient) else { return counters.add(.messageLost) }
        let isOneWay = !network.isCut(from: recipient, to: sender)
        counters.add(isOneWay ? .messageCutOneWay : .messageCut)
    }

    private func deliverLater(_ input: Input, to node: SimulatedNode) {
        queue.add(.input(input, node: node.place, boot: node.boot), at: now.advanced(byMicroseconds: 100))
    }

    func arrive(_ request: PeerRequest, exchange: UInt64, at recipient: Int) {
        let node = nodes[recipient]
        guard node.loadingEnd == nil else { return fail(exchange, .starting(reason: "this node is starting")) }
        guard node.isRunning else { return fail(exchange, .notSent(reason: "connection refused")) }
        let token = network.token(for: exchange, at: recipient)
        if case .chunks(.hold(let hold)) = request.body { node.observedChunks.asked[token] = hold }
        deliver(.peerRequest(request, token: token), to: recipient, boot: node.boot)
    }

    func reply(_ response: PeerResponse, token: UInt64) {
        check(response, survives: { try PeerCodec.decodeResponse(PeerCodec.encode($0)) })
        guard let taken = network.take(token) else { return fail(Violation("request \(token) was answered twice")) }
        guard let exchange = network.exchange(taken.exchange) else { return }
        if let links { return links.reply(response, to: taken.exchange, now: now, using: &random) }
        if network.losesAnswer?(response, exchange.recipient, exchange.sender) == true { return }
        let time = network.arrival(
            from: taken.recipient, to: exchange.sender, exchange.channel, lossRate: network.settings.answerLossRate,
            now: now, using: &random)
        if time == nil { noteLoss(from: taken.recipient, to: exchange.sender) }
        if let time { queue.add(.response(response, exchange: taken.exchange), at: time) }
    }

    func arrive(_ response: PeerResponse, exchange: UInt64) {
        guard let closed = network.close(exchange) else { return }
        if case .ping = closed.context {
            let sender = nodes[closed.sender]
            sender.longestPingMilliseconds = max(sender.longestPingMilliseconds, now.milliseconds(since: closed.sentAt))
        }
        deliver(.peerResponse(response, closed.context), to: closed.sender, boot: closed.boot)
    }

    func fail(_ exchange: UInt64, _ failure: SendFailure) {
        guard let closed = network.close(exchange) else { return }
        deliver(.sendFailed(closed.context, failure), to: closed.sender, boot: closed.boot)
    }

    // MARK: Messages beside those of the engine

    /// Delivers after a while, if the node still runs.
    func deliver(_ input: Input, to asker: (node: Int, boot: UInt64)) {
        queue.add(.input(input, node: asker.node, boot: asker.boot), at: someTime)
    }

    /// The arrival of a small message that leaves now.
    var someTime: Instant {
        now.advanced(byMicroseconds: UInt64.random(in: network.settings.delayMicroseconds, using: &random))
    }

    /// Asks the machine at the address for its release, over the network.
    func askRelease(of instance: InstanceID, at address: String, from node: SimulatedNode) {
        let asker = (node: node.place, boot: node.boot)
        let target = machine(at: address)
        guard let target, target.replica != nil, !network.isCut(from: node.place, to: target.place) else {
            return deliver(.releaseTold(instance, nil), to: asker)
        }
        deliver(.releaseTold(instance, target.version), to: asker)
    }

    /// Dials the address: a machine whose process does not run refuses, one that cannot be reached is silent.
    func probe(_ address: String, _ context: ProbeContext, from node: SimulatedNode) {
        let asker = (node: node.place, boot: node.boot)
        guard let target = machine(at: address),
            !network.isCut(from: node.place, to: target.place), !network.isCut(from: target.place, to: node.place)
        else {
            return after(milliseconds: 1000) { $0.deliver(.probed(context, .failed), to: asker) }
        }
        queue.add(
            .action { simulation in
                if !target.isRunning { simulation.counters.add(.leaderPortRefused) }
                simulation.deliver(.probed(context, target.isRunning ? .connected : .refused), to: asker)
            }, at: someTime)
    }
}
