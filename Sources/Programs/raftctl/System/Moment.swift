import Bytes
import Glibc

/// Time that goes on while the machine sleeps, as the lease does: nanoseconds since its start. All its processes have the same.
enum Moment {
    static var now: UInt64 {
        var time = timespec()
        let status = clock_gettime(CLOCK_BOOTTIME, &time)
        invariant(status == 0, "there is no clock")
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }

    /// A deadline; `UInt64.max` if it is beyond the clock's range.
    static func after(seconds: UInt64) -> UInt64 {
        let start: UInt64 = now
        return seconds <= (UInt64.max - start) / 1_000_000_000 ? start + seconds * 1_000_000_000 : .max
    }

    /// The time of day, in Unix milliseconds.
    static var unixMilliseconds: UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return UInt64(clamping: time.tv_sec) * 1000 + UInt64(time.tv_nsec) / 1_000_000
    }
}
