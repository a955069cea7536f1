/// Measures how much the chunks of heaps delay the log, and tells uploads how far to give way: the idea of LEDBAT (RFC 6817).
///
/// Log writes with no chunk beside them tell what is usual, so a disk that is slow by itself costs uploads nothing. Times are monotonic nanoseconds.
struct LogContention {
    /// The longest pause for a MiB, which leaves the uploads of a node some 10 MB a second.
    static let maximumPause: UInt64 = 100_000_000
    /// The log is in use if it was written twice in this time. Once may be the entry of the last upload.
    static let memory: UInt64 = 200_000_000
    /// The most that one log write adds: a disk may hang once for other reasons.
    static let maximumStep: UInt64 = 10_000_000

    /// A moving average of the log writes with no chunk beside them.
    private var usual: UInt64?
    private var runningChunkJobs = 0
    private var chunkJobEndedAt: UInt64 = 0
    private var logJobsEndedAt: (last: UInt64, before: UInt64) = (0, 0)
    /// For a MiB. Begins high, and is kept between uploads, so that their first chunks do not come all at once.
    private var pause = maximumPause / 2
    /// The sum of all pauses that were taken.
    private(set) var paused: UInt64 = 0

    mutating func chunkJobBegins() { runningChunkJobs += 1 }

    mutating func chunkJobEnds(now: UInt64) { (runningChunkJobs, chunkJobEndedAt) = (runningChunkJobs - 1, now) }

    /// Adds to the pause what a log write beside a chunk took beyond twice the usual time.
    mutating func logJobEnds(began: UInt64, now: UInt64) {
        let taken = now - began
        logJobsEndedAt = (now, logJobsEndedAt.last)
        if runningChunkJobs == 0, chunkJobEndedAt <= began {
            usual = usual.map { (7 * $0 + min(taken, 2 * $0)) / 8 } ?? taken
        } else if let usual, taken > 2 * usual {
            pause = min(pause + min(taken - 2 * usual, Self.maximumStep), Self.maximumPause)
        }
    }

    func isLogInUse(now: UInt64) -> Bool { now - logJobsEndedAt.before < Self.memory }

    /// The time for which the node's uploads rest after so many bytes; 0 while the log is not in use. Each MiB shortens it by a sixteenth.
    mutating func takePause(byteCount: Int, now: UInt64) -> UInt64 {
        guard isLogInUse(now: now) else { return 0 }
        let taken = pause * UInt64(byteCount) / (1 << 20)
        pause -= min(pause, taken / 16)
        paused += taken
        return taken
    }
}
