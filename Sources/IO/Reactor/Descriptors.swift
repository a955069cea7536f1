import Bytes
import Glibc

/// The limit of the process's file descriptors.
public enum Descriptors {
    private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)

    /// Raises the soft limit to the hard limit, if the kernel allows it.
    /// - Returns: the resulting limit.
    public static func raiseLimit() -> Int {
        var limit = current()
        guard limit.rlim_cur < limit.rlim_max else { return count(limit.rlim_cur) }
        limit.rlim_cur = limit.rlim_max
        // Refused, for instance because the system-wide limit is lower: the current limit remains.
        guard setrlimit(resource, &limit) == 0 else { return count(current().rlim_cur) }
        return count(limit.rlim_cur)
    }

    private static func current() -> rlimit {
        var limit = rlimit()
        let status = getrlimit(resource, &limit)
        invariant(status == 0, "getrlimit fails only for bad arguments, but: errno \(errno)")
        return limit
    }

    /// `RLIM_INFINITY` does not fit an `Int`.
    private static func count(_ limit: rlim_t) -> Int { Int(clamping: limit) }
}
