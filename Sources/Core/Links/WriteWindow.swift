import Bytes
public import Raft
public import StateMachine

/// Bounds a leader's uncommitted writes by what its links deliver, since the log is one queue and a small write waits
/// behind all of them. Large and small writes each have a window of this size, so that neither starves the other.
public struct WriteWindow: Sendable {
    /// The time after which a write that waits for congested links is rejected, in milliseconds.
    public static let waitMilliseconds: UInt64 = 2_000
    /// The queue that the window allows beyond two round trips.
    private static let queueMilliseconds: UInt64 = 250
    /// The time over which the rate is averaged.
    private static let averageMilliseconds: UInt64 = 1_000

    private struct Write: Sendable {
        let index: LogIndex
        let byteCount: Int
        let isLarge: Bool
        let name: CommandName?
    }

    private let bounds: ClosedRange<Int>
    /// A write of any size may start while fewer bytes of its class are uncommitted.
    public private(set) var size: Int
    private var term: Term = 0
    /// Ascending by index.
    private var writes: [Write] = []
    private var largeBytes: Int = 0
    private var smallBytes: Int = 0
    /// The bytes committed in the time of the average, and when that was last updated.
    private var recent: (bytes: Int, at: Instant) = (0, .zero)
    /// True if a write has found the window full since the last commit.
    private var wasFull: Bool = false

    /// - Parameter maximum: in bytes. The least size is a 24th of it.
    public init(maximum: Int) {
        bounds = max(1, maximum / 24)...max(1, maximum)
        size = bounds.lowerBound
    }

    public var isEmpty: Bool { writes.isEmpty }

    public mutating func hasRoom(isLarge: Bool) -> Bool {
        guard (isLarge ? largeBytes : smallBytes) >= size else { return true }
        wasFull = true
        return false
    }

    /// True if an attempt at the same request is in the log, and not applied yet.
    public func hasAttempt(of name: CommandName) -> Bool {
        name.isPresent && writes.contains { $0.name?.matches(name) == true }
    }

    /// - Parameter name: `nil` for a small write.
    public mutating func add(_ byteCount: Int, name: CommandName?, at index: LogIndex) {
        writes.append(Write(index: index, byteCount: byteCount, isLarge: name != nil, name: name))
        if name != nil { largeBytes += byteCount } else { smallBytes += byteCount }
    }

    /// Forgets the writes of an earlier leadership, whose entries may never commit. The size is kept.
    public mutating func follow(term: Term) {
        guard term != self.term else { return }
        (self.term, writes, largeBytes, smallBytes) = (term, [], 0, 0)
    }

    /// Removes the writes that are applied. On clear links a full window grows by their size; on congested ones it follows
    /// the rate.
    public mutating func advance(to applied: LogIndex, _ links: LinkMonitor, now: Instant) {
        let done: ArraySlice<Write> = writes.prefix { $0.index <= applied }
        guard !done.isEmpty else { return }
        var bytes: Int = 0
        for write in done {
            bytes += write.byteCount
            if write.isLarge { largeBytes -= write.byteCount } else { smallBytes -= write.byteCount }
        }
        writes.removeFirst(done.count)
        let elapsed: UInt64 = min(now.milliseconds(since: recent.at), Self.averageMilliseconds)
        recent.bytes += bytes - recent.bytes * Int(elapsed) / Int(Self.averageMilliseconds)
        if elapsed > 0 { recent.at = now }
        let span: UInt64 = Self.queueMilliseconds + 2 * links.roundTrips.longest
        let wanted: Int =
            links.isCongested ? recent.bytes * Int(span) / Int(Self.averageMilliseconds) : size + (wasFull ? bytes : 0)
        size = min(max(wanted, bounds.lowerBound), bounds.upperBound)
        wasFull = false
    }
}
