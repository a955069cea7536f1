import Bytes
@preconcurrency import Glibc

/// Writes results to stdout and errors to stderr.
///
/// If a result cannot be written, the program ends with an error and status 1. A reader that closes the pipe early is not an error.
public enum Console {
    /// Writes a line to stdout.
    public static func say(_ line: String) { write(Array("\(line)\n".utf8)) }

    /// Writes bytes to stdout. Returns when the system has accepted all of them.
    public static func write(_ bytes: [UInt8]) {
        let code = write(bytes, to: STDOUT_FILENO)
        if code != 0 { answerIsLost(because: code) }
    }

    /// Writes an error as one line to stderr. It escapes control characters, since errors quote text from the cluster.
    public static func complain(_ line: String) { note("\(Printable.line(line))\n") }

    /// Writes text to stderr, as it is.
    public static func note(_ text: String) {
        // discarded: there is no other place to report the failure
        _ = write(Array(text.utf8), to: STDERR_FILENO)
    }

    /// Flushes the buffer of `print`, then ends the program.
    public static func exit(_ status: Int32) -> Never {
        if fflush(stdout) != 0 { answerIsLost(because: errno) }
        // The reason of an earlier write failure is unknown.
        if ferror(stdout) != 0 { answerIsLost(because: EIO) }
        Glibc.exit(status)
    }

    private static func answerIsLost(because code: Int32) -> Never {
        if code == EPIPE { Glibc.exit(EXIT_SUCCESS) }
        complain("cannot write to standard output: \(String(cString: strerror(code)))")
        Glibc.exit(EXIT_FAILURE)
    }

    /// - Returns: 0, or the `errno`.
    public static func write(_ bytes: [UInt8], to descriptor: Int32) -> Int32 {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 {
                rest = rest.dropFirst(count)
            } else if errno == EAGAIN {
                // Another process has made the shared pipe non-blocking.
                var room = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                poll(&room, 1, -1)
            } else if errno != EINTR {
                return errno
            }
        }
        return 0
    }
}
