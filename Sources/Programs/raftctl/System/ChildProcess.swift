import Glibc
import Reactor

/// A child process whose output is read through pipes, and whose progress is watched. Dropping it ends the process.
final class ChildProcess {
    enum End: Equatable {
        case exited(Int32)
        case killed(signal: Int32)
        /// It is still running, without progress.
        case stalled
        /// It is still running, and the caller has seen enough.
        case abandoned
    }

    /// A slower process counts as stalled. Keepalives and an idle Go runtime stay below it.
    private static let minimumBytesPerSecond: Int = 128
    /// Extends the time without progress where the kernel does not count I/O, and only output is seen.
    private static let blindFactor: Int = 20

    private(set) var output: [UInt8] = []
    private var pid: pid_t?
    /// Of standard output and standard error; a closed one is negative.
    private var pipes: [pollfd] = []
    /// Of standard error.
    private var incompleteLine: [UInt8] = []

    /// - Parameter environment: nil for that of this process.
    init(_ arguments: [String], environment: [String: String]? = nil) throws(ReactorError) {
        var writeEnds: [Int32] = []
        defer { for end in writeEnds { close(end) } }
        for _ in [STDOUT_FILENO, STDERR_FILENO] {
            var ends: [Int32] = [0, 0]
            guard pipe(&ends) == 0 else { throw ReactorError(code: errno, operation: "create a pipe") }
            for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }  // discarded: it cannot fail for an open descriptor
            pipes.append(pollfd(fd: ends[0], events: Int16(POLLIN), revents: 0))
            writeEnds.append(ends[1])
        }
        // The exit status would be lost if our parent had left this signal ignored.
        signal(SIGCHLD, SIG_DFL)
        pid = try Subprocess.start(
            arguments[0], arguments, environment: environment, outputs: (writeEnds[0], writeEnds[1]))
    }

    deinit {
        stop()
        for pipe in pipes where pipe.fd >= 0 { close(pipe.fd) }
    }

    /// Ends the process and its descendants, with two seconds to clean up. It does not wait for one that is stuck in
    /// the kernel.
    func stop() {
        let family = self.family
        for signal in [SIGTERM, SIGKILL] {
            for member in family where member != family[0] || pid != nil { kill(member, signal) }
            for _ in 0..<200 where pid != nil && reap() == nil { usleep(10_000) }
        }
    }

    /// - Parameters:
    ///   - stallSeconds: the longest time without progress. It does not run while this process is suspended.
    ///   - totalSeconds: the time after which it counts as stalled despite progress.
    ///   - onErrorLine: returns false to stop waiting.
    func wait(stallSeconds: Int, totalSeconds: Int, onErrorLine: ([UInt8]) -> Bool) -> End {
        var seconds = 0
        var progress: (seconds: Int, bytes: Int) = (0, 0)
        var nextTick: UInt64 = Moment.now + 1_000_000_000
        var end: End?
        while true {
            // A descendant may keep the pipes open, so their end is not awaited.
            end = end ?? reap()
            let isOpen = pipes.contains { $0.fd >= 0 }
            if poll(&pipes, 2, end != nil ? 0 : isOpen ? 200 : 2) > 0 {
                guard readPipes().allSatisfy(onErrorLine) else { return .abandoned }
            } else if let end {
                return incompleteLine.isEmpty || onErrorLine(incompleteLine) ? end : .abandoned
            }
            guard Moment.now >= nextTick else { continue }
            nextTick = Moment.now + 1_000_000_000
            seconds += 1
            let counted = transferredBytes
            let bytes = counted + output.count
            if abs(bytes - progress.bytes) >= stallSeconds * Self.minimumBytesPerSecond { progress = (seconds, bytes) }
            let limit = stallSeconds * (counted == 0 ? Self.blindFactor : 1)
            if seconds - progress.seconds >= limit || seconds >= totalSeconds { return .stalled }
        }
    }

    /// The process first; empty once it has ended.
    private var family: [pid_t] { pid.map { [$0] + ProcessTree.descendants(of: $0).map(\.id) } ?? [] }

    /// The bytes that the family has read and written, including sockets: `rchar` and `wchar` of proc(5).
    private var transferredBytes: Int {
        family.flatMap {
            String(decoding: ProcessTree.read($0, "io") ?? [], as: UTF8.self).split(separator: "\n").prefix(2)
        }
        .compactMap { Int($0.drop { !$0.isNumber }) }.reduce(0, +)
    }

    private func reap() -> End? {
        guard let end = pid.flatMap(Subprocess.reap) else { return nil }
        pid = nil
        return switch end {
        case .exited(let status): .exited(status)
        case .killed(let signal): .killed(signal: signal)
        }
    }

    /// - Returns: the new lines of standard error.
    private func readPipes() -> [[UInt8]] {
        for place in pipes.indices where pipes[place].revents != 0 {
            let piece = [UInt8](unsafeUninitializedCapacity: 1 << 16) { buffer, count in
                count = max(0, read(pipes[place].fd, buffer.baseAddress, buffer.count))
            }
            if place == 0 { output += piece } else { incompleteLine += piece }
            guard piece.isEmpty else { continue }
            close(pipes[place].fd)
            pipes[place].fd = -1
        }
        var lines = incompleteLine.split(separator: 0x0A, omittingEmptySubsequences: false).map(Array.init)
        incompleteLine = lines.removeLast()
        return lines
    }
}
