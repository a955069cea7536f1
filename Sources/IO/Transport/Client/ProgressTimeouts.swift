import Reactor

/// Inactivity timeouts for an ``HTTPClient``. A request's timer restarts when the connection is made, when bytes of
/// the oldest request are sent, and when bytes of a response arrive.
public final class ProgressTimeouts {
    /// The longest round trip that is believed, in nanoseconds: name resolution adds to the measurement.
    private static let maximumRoundTrip: UInt64 = 250_000_000
    /// The time after which an extended deadline is examined again, in nanoseconds.
    private static let recheckInterval: UInt64 = 250_000_000

    /// Returns the present extension of all limits, in milliseconds.
    public var timeoutExtension: () -> UInt64 = { 0 }
    /// Called at every sample that finds a large transfer slow, but advancing.
    public var onSlowTransfer: (SlowTransfer) -> Void = { _ in }

    private let roundTrips: UInt64
    /// In nanoseconds. The round trip is the time that the last connection took to be made.
    private var roundTrip: UInt64 = 0
    private var lastProgress: UInt64 = 0
    private var meter: TransferMeter = TransferMeter()
    private var incoming: (message: Int, bytes: Int) = (0, 0)
    /// The total written to the present connection.
    var writtenBytes: Int = 0

    /// - Parameter roundTrips: the number of round trips that are added to every limit.
    public init(roundTrips: UInt64) { self.roundTrips = roundTrips }

    var isReceiving: Bool { incoming.bytes > 0 }

    func connected(dialledAt start: UInt64, now: UInt64) {
        roundTrip = min(now - start, Self.maximumRoundTrip)
        (lastProgress, meter, incoming, writtenBytes) = (now, TransferMeter(), (0, 0), 0)
    }

    func received(_ byteCount: Int, endsResponse: Bool, now: UInt64) {
        lastProgress = now
        incoming = endsResponse ? (incoming.message + 1, 0) : (incoming.message, incoming.bytes + byteCount)
    }

    func sample(_ tcp: TCPConnection, oldest: HTTPExchange?, now: UInt64) -> SlowTransfer? {
        let sent: Int = meter.sentBytes
        let transfer = meter.sample(tcp, written: writtenBytes, incoming: incoming)
        // The kernel of a peer that hangs still takes later requests.
        if let oldest, sent < oldest.endOffset, meter.sentBytes > sent { lastProgress = now }
        return transfer
    }

    /// Moves the deadlines that have passed, as far as progress permits.
    func extend(_ exchanges: [HTTPExchange], now: UInt64) {
        lazy var slack: UInt64 = roundTrips * roundTrip + timeoutExtension() * 1_000_000
        for exchange in exchanges where exchange.deadline <= now {
            let limit: UInt64 = max(exchange.begun, lastProgress) + exchange.timeout + slack
            exchange.deadline = min(limit, now + Self.recheckInterval)
        }
    }
}
