/// Decides when a routine snapshot, or the removal of old files, gets its next slice:
/// docs/internals/storage.md#pacing. Sizes are in bytes, and times in milliseconds.
struct CompactionPace {
    /// The bytes that are due for each byte of log. The log therefore grows by at most half of a snapshot's size
    /// while that is written, if the disk is fast enough.
    static let logFactor: Int = 2
    /// The least bytes that are due in a millisecond, so that a snapshot also ends soon under a light load.
    static let minimumRate: Int = 8 << 10
    /// The bytes that are due at once, so that a small snapshot never waits.
    static let initialDebt: Int = 2 << 20
    /// The bytes by which a member works ahead in its turn, so that it can pause during the others' turns.
    static let lead: Int = 8 << 20
    static let turnMilliseconds: UInt64 = 100

    private let start: (logBytes: UInt64, time: UInt64)
    private var done: Int = 0

    /// - Parameter logBytes: all that this process has written to its log.
    init(logBytes: UInt64, now: UInt64) { start = (logBytes, now) }

    /// The place of the voter whose turn it is.
    /// - Parameter timestamp: the leader's time in the last applied entry, which all members know without a message.
    static func turn(among voterCount: Int, at timestamp: UInt64) -> Int {
        Int(timestamp / turnMilliseconds % UInt64(voterCount))
    }

    mutating func note(_ byteCount: Int) { done += byteCount }

    /// True if the log grows faster than the job, which must then no longer give way to other threads.
    func isOutrun(logBytes: UInt64) -> Bool { done + Self.initialDebt < Int(logBytes - start.logBytes) }

    /// A member that is behind continues outside its turn too.
    func mayContinue(isOwnTurn: Bool, logBytes: UInt64, now: UInt64) -> Bool {
        let due = max(Self.logFactor * Int(logBytes - start.logBytes), Self.minimumRate * Int(now - start.time))
        return done < Self.initialDebt + due + (isOwnTurn ? Self.lead : 0)
    }
}
