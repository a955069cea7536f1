import Bytes
public import Links
public import PeerProtocol
import Raft
import Replica

/// The requests under way between nodes, and the links that they take.
public struct SimulatedNetwork {
    /// A request that was not answered yet.
    struct Exchange {
        let sender: Int
        let boot: UInt64
        let recipient: Int
        let context: SendContext
        let channel: Channel
        let sentAt: Instant
    }

    /// The exchange that an answer belongs to.
    struct Token {
        let exchange: UInt64
        let recipient: Int
    }

    public var settings: NetworkSettings
    /// Tells which requests and answers are lost, besides the random losses.
    public var losesRequest: ((PeerRequest, _ sender: Int, _ recipient: Int) -> Bool)?
    public var losesAnswer: ((PeerResponse, _ sender: Int, _ recipient: Int) -> Bool)?
    /// The number of messages that came before one sent earlier over the same channel.
    private(set) var overtakings = 0
    private let nodes: Int
    /// The number of cuts of the link from a node to another, in that direction.
    private var cuts: [Int]
    /// The delay of a link beyond that of all, in microseconds.
    private var slowness: [ClosedRange<UInt64>?]
    /// The channels for which a node opens no connections.
    private var refused: [Set<Channel>]
    private var lastArrival: [Instant]
    private var exchanges: [UInt64: Exchange] = [:]
    private var tokens: [UInt64: Token] = [:]
    private var nextNumber: UInt64 = 1

    init(_ settings: NetworkSettings, nodes: Int) {
        self.settings = settings
        self.nodes = nodes
        cuts = Array(repeating: 0, count: nodes * nodes)
        slowness = Array(repeating: nil, count: nodes * nodes)
        refused = Array(repeating: [], count: nodes)
        lastArrival = Array(repeating: .zero, count: nodes * nodes * Channel.allCases.count)
    }

    // MARK: Partitions

    public mutating func cut(from sender: Int, to recipient: Int) { cuts[sender * nodes + recipient] += 1 }

    /// Undoes one cut.
    mutating func mend(from sender: Int, to recipient: Int) {
        let link = sender * nodes + recipient
        cuts[link] = max(0, cuts[link] - 1)
    }

    /// Cuts `node` off from all others, in both directions.
    public mutating func isolate(_ node: Int) {
        for other in 0..<nodes where other != node {
            cut(from: node, to: other)
            cut(from: other, to: node)
        }
    }

    public mutating func heal() {
        cuts = Array(repeating: 0, count: nodes * nodes)
        slowness = Array(repeating: nil, count: nodes * nodes)
        refused = Array(repeating: [], count: nodes)
    }

    /// Lets the node open no connections for this channel.
    public mutating func refuse(_ channel: Channel, from sender: Int) { refused[sender].insert(channel) }

    public mutating func permit(_ channel: Channel, from sender: Int) { refused[sender].remove(channel) }

    func refuses(_ channel: Channel, from sender: Int) -> Bool { refused[sender].contains(channel) }

    public func isCut(from sender: Int, to recipient: Int) -> Bool { cuts[sender * nodes + recipient] > 0 }

    /// Makes a link slow, in that direction; `nil` makes it like all others.
    mutating func slowDown(from sender: Int, to recipient: Int, byMicroseconds range: ClosedRange<UInt64>?) {
        slowness[sender * nodes + recipient] = range
    }

    // MARK: Exchanges

    mutating func open(_ exchange: Exchange) -> UInt64 {
        exchanges[number()] = exchange
        return nextNumber - 1
    }

    /// Ends an exchange: whoever comes first, answer or failure, is the one that counts.
    mutating func close(_ exchange: UInt64) -> Exchange? { exchanges.removeValue(forKey: exchange) }

    func exchange(_ number: UInt64) -> Exchange? { exchanges[number] }

    mutating func token(for exchange: UInt64, at recipient: Int) -> UInt64 {
        tokens[number()] = Token(exchange: exchange, recipient: recipient)
        return nextNumber - 1
    }

    mutating func take(_ token: UInt64) -> Token? { tokens.removeValue(forKey: token) }

    /// Forgets what a node that has died asked and was asked. Returns the exchanges that break for others, in order.
    mutating func forget(_ node: Int) -> [UInt64] {
        tokens = tokens.filter { $0.value.recipient != node }
        exchanges = exchanges.filter { $0.value.sender != node }
        return exchanges.filter { $0.value.recipient == node }.keys.sorted()
    }

    private mutating func number() -> UInt64 {
        defer { nextNumber += 1 }
        return nextNumber
    }

    // MARK: Delays

    /// The arrival of a message that leaves now, or `nil` when it is lost.
    mutating func arrival(
        from sender: Int, to recipient: Int, _ channel: Channel, lossRate: Double, now: Instant,
        using random: inout SeededRandom
    ) -> Instant? {
        var delay = UInt64.random(in: settings.delayMicroseconds, using: &random)
        if let range = slowness[sender * nodes + recipient] { delay += UInt64.random(in: range, using: &random) }
        let isLost = lossRate > 0 && Double.random(in: 0..<1, using: &random) < lossRate
        guard !isLost, !isCut(from: sender, to: recipient) else { return nil }
        let time = now.advanced(byMicroseconds: delay)
        let link = (sender * nodes + recipient) * Channel.allCases.count + channel.rawValue
        defer { lastArrival[link] = max(time, lastArrival[link]) }
        guard !settings.keepsOrder else { return max(time, lastArrival[link]) }
        if time < lastArrival[link] { overtakings += 1 }
        return time
    }
}

/// The quality of the network. Times in microseconds, rates from 0 to 1.
public struct NetworkSettings: Sendable {
    public var delayMicroseconds: ClosedRange<UInt64> = 50...500
    /// Requests that never arrive, and answers that never do.
    public var requestLossRate = 0.0
    public var answerLossRate = 0.0
    /// Requests that arrive twice.
    public var duplicationRate = 0.0
    /// True if messages to one node over one channel arrive in order, as on one TCP connection.
    public var keepsOrder = true
    /// The time after which a sender gives up.
    public var timeoutMicroseconds: UInt64 = 1_000_000
    /// Replaces it for operators' requests.
    public var administrationTimeoutMicroseconds: UInt64?

    public init() {}
}
