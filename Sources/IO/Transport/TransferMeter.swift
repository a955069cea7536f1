import Reactor

/// A large transfer that is slow, but advancing.
public struct SlowTransfer {
    /// True if this end is sending, and the link sets the pace. Otherwise a busy process at either end may do that.
    public let isCongested: Bool
}

/// Tells from periodic samples whether a connection has a large transfer that is slow, but advancing.
struct TransferMeter {
    static let intervalMilliseconds: UInt64 = 100
    /// Fewer waiting bytes are not worth a system call.
    static let largeBytes: Int = 16 << 10
    /// A link that could have delivered this many times the sent bytes is not the bottleneck.
    private static let spareCapacity: Int = 3

    /// The totals at the last sample: the bytes that were written, and those that TCP had sent.
    private var writtenBytes: Int = 0
    private(set) var sentBytes: Int = 0
    private var incoming: (message: Int, bytes: Int) = (0, 0)
    private var deliveryRate: Int?

    /// - Parameters:
    ///   - written: the total written to the connection.
    ///   - incoming: the number of the message that is arriving, and its bytes so far.
    /// - Returns: `nil` unless bytes or a message of the last sample have advanced, and are still not through.
    mutating func sample(_ tcp: TCPConnection, written: Int, incoming: (message: Int, bytes: Int)) -> SlowTransfer? {
        // Not the unacknowledged bytes: on a long link that is far from full, those are many too.
        let sent: Int = written - sentBytes < Self.largeBytes ? written : written - tcp.unsentBytes
        let isSending: Bool = writtenBytes - sentBytes >= Self.largeBytes && sent > sentBytes && sent < writtenBytes
        let isReceiving: Bool =
            incoming.message == self.incoming.message && self.incoming.bytes > 0 && incoming.bytes > self.incoming.bytes
        let rate: Int? = sent < written ? tcp.deliveryRate : nil
        var isCongested = false
        // A process that reads slowly takes bursts at the link's full rate, and leaves the link idle in between.
        if isSending, let rate, let deliveryRate {
            let capacity = max(rate, deliveryRate) * Int(Self.intervalMilliseconds) / 1000
            isCongested = capacity < Self.spareCapacity * (sent - sentBytes)
        }
        deliveryRate = rate
        (writtenBytes, sentBytes, self.incoming) = (written, sent, incoming)
        return isSending || isReceiving ? SlowTransfer(isCongested: isCongested) : nil
    }
}
