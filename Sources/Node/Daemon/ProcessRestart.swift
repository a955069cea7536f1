import Console
import Glibc
import Reactor

/// Restarts the daemon in place. The process keeps its ID, so a supervisor notices nothing; all sockets and files close.
enum ProcessRestart {
    private static let ownBinary: String = "/proc/self/exe"

    /// - Returns: only on failure, with the reason.
    static func perform() -> String {
        SignalWatcher.hold(SIGHUP)
        // The real path keeps the name of the process. The link still works after the binary was replaced.
        let path = realpath(ownBinary, nil)
        let arguments = Arguments.words.map { word in strdup((word + [0]).map(CChar.init(truncatingIfNeeded:))) }
        if let path { execv(path, [path] + arguments + [nil]) }
        execv(ownBinary, [strdup("raftd")] + arguments + [nil])
        return String(cString: strerror(errno))
    }
}
