import Bytes
public import Links
import PeerProtocol
public import Raft

/// The quality of a link, in each direction.
public struct LinkSettings: Sendable {
    public var roundTripMilliseconds: UInt64
    /// 0 for no limit.
    public var megabitsPerSecond: Int

    public init(roundTripMilliseconds: UInt64 = 0, megabitsPerSecond: Int = 0) {
        self.roundTripMilliseconds = roundTripMilliseconds
        self.megabitsPerSecond = megabitsPerSecond
    }

    /// The longest wait in the queue of the bottleneck.
    var queueMilliseconds: UInt64 { max(20, roundTripMilliseconds) }
}

/// TCP connections over links with a delay, a rate and a queue, in steps of a millisecond.
///
/// A link's busy connections share its rate equally. While it is full its queue grows, which delays every message, and
/// some messages lose their last packet. A connection needs handshakes, responds in order, and fails as a whole.
public final class SimulatedLinks {
    /// The results of a step.
    enum Output {
        case event(Simulation.Event, at: Instant)
        /// A large transfer is advancing. `channel` is `nil` at the node that has accepted the connection.
        case progress(at: Int, peer: Int, Channel?, isSending: Bool)
    }

    /// A message as a firewall sees it.
    public struct Traffic {
        /// The nodes that have opened and accepted the connection.
        public let client: Int
        public let server: Int
        public let channel: Channel
        public let connectedAt: Instant
        public let byteCount: Int
        public let isResponse: Bool
    }

    /// One direction of a connection.
    private final class Stream {
        var messages: [(event: Simulation.Event, exchange: UInt64, size: Int)] = []
        /// The bytes of the first message that have left.
        var sentBytes: Int = 0
        var stalledUntil: Instant = .zero
        /// The first and the last message at the last sample, and whether bytes have left since.
        var sampled: (first: UInt64, last: UInt64)?
        var hasAdvanced: Bool = false
    }

    private final class Connection {
        let sender: Int
        let recipient: Int
        let channel: Channel
        /// The end of the TCP handshake, and of the TLS handshake.
        let connectedAt: Instant
        let readyAt: Instant
        let roundTripMilliseconds: UInt64
        /// In the order of the requests. A response waits until those before it have left.
        var exchanges: [(id: UInt64, begun: Instant, response: (PeerResponse, size: Int)?, isAnswered: Bool)] = []
        var lastProgress: Instant = .zero
        let requests: Stream = Stream()
        let responses: Stream = Stream()

        init(_ exchange: SimulatedNetwork.Exchange, roundTripMilliseconds: UInt64, hasTLS: Bool, now: Instant) {
            sender = exchange.sender
            recipient = exchange.recipient
            channel = exchange.channel
            self.roundTripMilliseconds = roundTripMilliseconds
            connectedAt = now.advanced(byMilliseconds: roundTripMilliseconds)
            readyAt = connectedAt.advanced(byMilliseconds: hasTLS ? roundTripMilliseconds : 0)
        }
    }

    /// The bytes of TCP and HTTP around a message, and the size up to which a message is not scaled.
    private static let overheadBytes: Int = 256
    /// The share of the messages on a full link that wait for a retransmission timeout.
    private static let tailLossRate: Double = 0.1
    private static let timeoutCheckSteps: UInt64 = 20

    /// A byte of a large message stands for so many, so that a run needs little memory and time.
    public let scale: Int
    public var hasTLS: Bool = false
    /// Selects the messages whose packets vanish. Each blocks its direction of the connection.
    public var drops: ((Traffic) -> Bool)?
    /// The connections that a timeout has closed.
    public private(set) var timeouts: [String] = []
    private let nodes: Int
    /// By direction.
    private var settings: [LinkSettings]
    private var queueMilliseconds: [UInt64]
    private var sentBytes: [Int]
    private var connections: [Connection] = []
    private var steps: UInt64 = 0

    init(nodes: Int, scale: Int) {
        self.nodes = nodes
        self.scale = scale
        settings = Array(repeating: LinkSettings(), count: nodes * nodes)
        queueMilliseconds = Array(repeating: 0, count: nodes * nodes)
        sentBytes = Array(repeating: 0, count: nodes * nodes)
    }

    public func set(_ link: LinkSettings, between first: Int, and second: Int) {
        settings[first * nodes + second] = link
        settings[second * nodes + first] = link
    }

    public func setAll(_ link: LinkSettings) { settings = Array(repeating: link, count: nodes * nodes) }

    /// The scaled bytes that have crossed a link.
    public func bytes(from sender: Int, to recipient: Int) -> Int { sentBytes[sender * nodes + recipient] }

    func roundTripMilliseconds(between first: Int, and second: Int) -> UInt64 {
        settings[first * nodes + second].roundTripMilliseconds
    }

    // MARK: Messages

    func send(
        _ request: PeerRequest, as exchange: SimulatedNetwork.Exchange, id: UInt64, now: Instant,
        using random: inout SeededRandom
    ) {
        connections.removeAll { $0.channel == .check && $0.exchanges.isEmpty }
        // A check has its real size.
        let size = PeerCodec.encode(request).count / (request.isLinkCheck ? scale : 1)
        let known: Connection? = connections.first {
            $0.sender == exchange.sender && $0.recipient == exchange.recipient && $0.channel == exchange.channel
        }
        let roundTrip: UInt64 = roundTripMilliseconds(between: exchange.sender, and: exchange.recipient)
        let connection = known ?? Connection(exchange, roundTripMilliseconds: roundTrip, hasTLS: hasTLS, now: now)
        if known == nil { connections.append(connection) }
        connection.exchanges.append((id, now, nil, false))
        enqueue(
            (.request(request, exchange: id, recipient: exchange.recipient), id, size),
            on: connection.requests, link: exchange.sender * nodes + exchange.recipient, now: now, using: &random)
    }

    func reply(_ response: PeerResponse, to id: UInt64, now: Instant, using random: inout SeededRandom) {
        for connection in connections {
            guard let place = connection.exchanges.firstIndex(where: { $0.id == id }) else { continue }
            connection.exchanges[place].response = (response, PeerCodec.encode(response).count)
            for next in connection.exchanges.indices where !connection.exchanges[next].isAnswered {
                guard let (response, size) = connection.exchanges[next].response else { return }
                let id: UInt64 = connection.exchanges[next].id
                connection.exchanges[next].isAnswered = true
                enqueue(
                    (.response(response, exchange: id), id, size), on: connection.responses,
                    link: connection.recipient * nodes + connection.sender, now: now, using: &random)
            }
        }
    }

    private func enqueue(
        _ message: (event: Simulation.Event, exchange: UInt64, size: Int), on stream: Stream, link: Int, now: Instant,
        using random: inout SeededRandom
    ) {
        let size: Int = Self.overheadBytes + message.size + max(0, message.size - Self.overheadBytes) * (scale - 1)
        if stream.messages.isEmpty, queueMilliseconds[link] >= settings[link].queueMilliseconds,
            Double.random(in: 0..<1, using: &random) < Self.tailLossRate
        {
            // Linux waits for 200 ms and a round trip, and twice as long after a second loss.
            let timeout: UInt64 = 200 + settings[link].roundTripMilliseconds + queueMilliseconds[link]
            stream.stalledUntil = now.advanced(byMilliseconds: random.pick([1, 1, 3]) * timeout)
        }
        stream.messages.append((message.event, message.exchange, size))
    }

    // MARK: Time

    /// Lets a millisecond pass.
    /// - Parameter timeout: the time without progress that a node allows a connection to a peer, in milliseconds.
    func step(
        _ network: SimulatedNetwork, now: Instant, timeout: (_ node: Int, _ peer: Int, Channel) -> UInt64
    ) -> [Output] {
        var outputs: [Output] = []
        connections.removeAll { connection in
            guard let reason = failure(of: connection, network, now: now, timeout: timeout) else { return false }
            let isUnconnected = connection.lastProgress == .zero && isDropped(0, on: connection)
            let failure: SendFailure = isUnconnected ? .notSent(reason: "connect timed out") : .lost(reason: reason)
            outputs += connection.exchanges.map { .event(.failure(failure, exchange: $0.id), at: now) }
            return true
        }
        let active: [Connection] = connections.filter {
            now >= $0.readyAt && !($0.requests.messages.isEmpty && $0.responses.messages.isEmpty)
        }
        for link in settings.indices where !network.isCut(from: link / nodes, to: link % nodes) {
            transmit(active, over: link, now: now, into: &outputs)
        }
        steps += 1
        if steps.isMultiple(of: PeerTimeouts.sampleMilliseconds) { outputs += connections.flatMap(sample) }
        return outputs
    }

    private func failure(
        of connection: Connection, _ network: SimulatedNetwork, now: Instant, timeout: (Int, Int, Channel) -> UInt64
    ) -> String? {
        while let oldest = connection.exchanges.first, network.exchange(oldest.id) == nil {
            guard oldest.isAnswered else { return "the connection was reset" }
            connection.exchanges.removeFirst()
        }
        guard let oldest = connection.exchanges.first, steps.isMultiple(of: Self.timeoutCheckSteps) else { return nil }
        let limit: UInt64 =
            timeout(connection.sender, connection.recipient, connection.channel)
            + PeerTimeouts.roundTrips * connection.roundTripMilliseconds
        guard now.milliseconds(since: max(oldest.begun, connection.connectedAt, connection.lastProgress)) >= limit
        else {
            return nil
        }
        timeouts.append("\(connection.channel) from \(connection.sender) to \(connection.recipient) at \(steps) ms")
        return "no response in time"
    }

    private func canSend(_ stream: Stream, of connection: Connection) -> Bool {
        stream.messages.first.map { !isDropped($0.size, on: connection, isResponse: stream === connection.responses) }
            ?? false
    }

    private func isDropped(_ byteCount: Int, on connection: Connection, isResponse: Bool = false) -> Bool {
        drops?(
            Traffic(
                client: connection.sender, server: connection.recipient, channel: connection.channel,
                connectedAt: connection.connectedAt, byteCount: byteCount, isResponse: isResponse)) ?? false
    }

    private func transmit(_ active: [Connection], over link: Int, now: Instant, into outputs: inout [Output]) {
        var busy: [(Connection, Stream)] = []
        for connection in active {
            // A node may dial itself, and then both directions take the same link.
            if connection.sender * nodes + connection.recipient == link {
                busy.append((connection, connection.requests))
            }
            if connection.recipient * nodes + connection.sender == link {
                busy.append((connection, connection.responses))
            }
        }
        busy.removeAll { !canSend($1, of: $0) || now < $1.stalledUntil }
        let rate: Int = settings[link].megabitsPerSecond
        var budget: Int = rate == 0 ? .max : rate * 125
        let delay: UInt64 = settings[link].roundTripMilliseconds * 500 + queueMilliseconds[link] * 1000
        while budget >= busy.count, !busy.isEmpty {
            let share: Int = budget / busy.count
            for (connection, stream) in busy {
                let message = stream.messages[0]
                let count: Int = min(share, message.size - stream.sentBytes)
                budget -= count
                sentBytes[link] += count
                stream.sentBytes += count
                stream.hasAdvanced = true
                if stream === connection.responses || message.exchange == connection.exchanges.first?.id {
                    connection.lastProgress = now
                }
                guard stream.sentBytes == message.size else { continue }
                stream.messages.removeFirst()
                stream.sentBytes = 0
                outputs.append(.event(message.event, at: now.advanced(byMicroseconds: delay)))
            }
            busy.removeAll { !canSend($1, of: $0) }
        }
        let queue: UInt64 = queueMilliseconds[link]
        queueMilliseconds[link] =
            busy.isEmpty ? queue - min(queue, 1) : min(queue + 1, settings[link].queueMilliseconds)
    }

    /// A sender notices bytes that have waited since the last sample; a receiver only a single message that takes so long.
    private func sample(_ connection: Connection) -> [Output] {
        let client = {
            Output.progress(at: connection.sender, peer: connection.recipient, connection.channel, isSending: $0)
        }
        let server = { Output.progress(at: connection.recipient, peer: connection.sender, nil, isSending: $0) }
        var outputs: [Output] = []
        for (stream, sender, receiver) in [
            (connection.requests, client, server), (connection.responses, server, client),
        ] {
            let first: UInt64? = stream.messages.first?.exchange
            if let first, let sampled = stream.sampled, stream.hasAdvanced, first <= sampled.last {
                outputs += first == sampled.first ? [sender(true), receiver(false)] : [sender(true)]
            }
            let waiting: Int = stream.messages.reduce(-stream.sentBytes) { $0 + $1.size }
            stream.sampled = waiting < 16 << 10 ? nil : first.map { ($0, stream.messages.last?.exchange ?? $0) }
            stream.hasAdvanced = false
        }
        return outputs
    }
}
