public import Bytes

/// The time by which the state forgets: it is made of the timestamps of the entries, so it is the same on every node.
///
/// The clocks of two leaders may be far apart, and be set. So it follows the timestamps, but goes on by a minute at most from one entry to the
/// next, and never back: a leader whose clock is hours ahead makes nothing old at once. Where entries are rare, time passes more slowly.
struct LogClock: Sendable, Equatable {
    static let maximumStep: UInt64 = 60_000

    /// In milliseconds since an arbitrary moment.
    private(set) var now: UInt64
    /// The last timestamp, in Unix milliseconds.
    private(set) var last: UInt64

    init(now: UInt64 = 0, last: UInt64 = 0) {
        self.now = now
        self.last = last
    }

    /// Takes the timestamp of the next entry.
    mutating func advance(to timestamp: UInt64) {
        if timestamp > last { now += min(timestamp - last, LogClock.maximumStep) }
        last = timestamp
    }
}

/// The timestamp of a command entry, from the clock of the leader that appended it.
///
///     milliseconds   u64   Unix time
///     mayFall        u8    3; omitted if false, which is unambiguous since no command begins with 3
public struct LeaderTime: Sendable, Equatable {
    /// No format of a command (``Command``).
    private static let fallingMark: UInt8 = 3

    /// In Unix milliseconds.
    public let milliseconds: UInt64

    /// True if the state takes this time even when an earlier entry has a later one: a clock that was once ahead leaves no trace when it is
    /// right again. A leader sets it from ``DiskFormat/oldestWritable`` on.
    public let mayFall: Bool

    init(milliseconds: UInt64, mayFall: Bool) {
        self.milliseconds = milliseconds
        self.mayFall = mayFall
    }

    /// The time that the state gives to this entry.
    /// - Parameter last: the one that it gave to the command before.
    func following(_ last: UInt64) -> UInt64 { mayFall ? milliseconds : max(last, milliseconds) }

    func encode(into writer: inout ByteWriter) {
        writer.append(milliseconds)
        if mayFall { writer.append(LeaderTime.fallingMark) }
    }

    public init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        milliseconds = try reader.readUInt64()
        var next = reader
        guard !next.isAtEnd, try next.readUInt8() == LeaderTime.fallingMark else {
            mayFall = false
            return
        }
        mayFall = true
        reader = next
    }
}
