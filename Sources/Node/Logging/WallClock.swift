import Glibc

/// The time of day. It is only stored as a timestamp, never used for decisions.
enum WallClock {
    /// Unix time in milliseconds; 0 if the clock cannot be read or is set before 1970.
    static var milliseconds: UInt64 {
        var time = timespec()
        guard clock_gettime(CLOCK_REALTIME, &time) == 0, time.tv_sec >= 0 else { return 0 }
        return UInt64(time.tv_sec) &* 1000 &+ UInt64(clamping: time.tv_nsec) / 1_000_000
    }
}
