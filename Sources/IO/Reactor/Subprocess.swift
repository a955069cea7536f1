import Bytes
import CLibUV
import CLinux
import Glibc

/// Another program, started with this process's environment, working directory and standard streams. It stays alive, and keeps the loop
/// running, until the program has ended.
public final class Subprocess {
    /// The end of a program.
    public enum End: Equatable, Sendable {
        /// It ended by itself, with this status.
        case exited(Int32)
        /// This signal ended it.
        case killed(Int32)
    }

    private let loop: EventLoop
    private let handle: Handle<uv_process_t>
    private var ended: ((End) -> Void)?

    /// Starts a program.
    /// - Parameters:
    ///   - program: its file, which is looked for in `PATH` unless there is a slash in it.
    ///   - words: its command line, which begins with a name for it.
    ///   - ended: called when it has ended.
    /// - Throws: if it cannot be started; `ended` is not called then.
    public init(
        on loop: EventLoop, _ program: String, _ words: [String], ended: @escaping (End) -> Void
    ) throws(ReactorError) {
        invariant(!words.isEmpty, "a command line without a name")
        self.loop = loop
        self.ended = ended
        var streams = [STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO].map { descriptor in
            var stream = uv_stdio_container_t()
            stream.flags = UV_INHERIT_FD
            stream.data.fd = descriptor
            return stream
        }
        let operation = "start \(program)"
        var status: Int32 = 0
        handle = try Handle(on: loop, for: operation) { loop, process in
            status = withArguments(words) { arguments in
                streams.withUnsafeMutableBufferPointer { streams in
                    program.withCString { program in
                        var options = uv_process_options_t()
                        options.file = program
                        options.args = arguments
                        options.stdio_count = Int32(streams.count)
                        options.stdio = streams.baseAddress
                        options.exit_cb = { process, status, signal in
                            let end = signal == 0 ? End.exited(Int32(truncatingIfNeeded: status)) : .killed(signal)
                            withOwner(of: process) { (process: Subprocess) in process.end(end) }
                        }
                        return uv_spawn(loop, process, &options)
                    }
                }
            }
            // libuv has the handle even if it could not start the program.
            return 0
        }
        handle.retain(self)
        guard status == 0 else {
            handle.close()
            throw ReactorError(status: status, operation: operation)
        }
    }

    /// Sends a signal with a number, which the program reads with sigtimedwait(2). Has no effect once the program has ended.
    public func send(_ signal: Int32, carrying number: Int) {
        guard ended != nil else { return }
        // Fails if it has ended just now.
        sigqueue(handle.pointer.pointee.pid, signal, sigval(sival_ptr: UnsafeMutableRawPointer(bitPattern: number)))
    }

    private func end(_ end: End) {
        let ended = self.ended.take()
        handle.close()
        ended?(end)
    }
}

/// Processes without an event loop.
extension Subprocess {
    /// Makes this process the parent of all below it that lose theirs. So it can wait until nothing is left of what it has started.
    public static func adoptOrphans() throws(ReactorError) {
        guard process_adopt_orphans() == 0 else { throw ReactorError(code: errno, operation: "adopt orphans") }
    }

    /// Gives this process the name that ps(1) and killall(1) go by.
    public static func rename(_ name: String) { process_set_name(name) }

    /// Starts a program as a shell does, with the signals ignored that this process ignores.
    /// - Returns: its process id.
    public static func start(_ words: [String]) throws(ReactorError) -> Int32 {
        var process: Int32 = 0
        let code = withArguments(words) { process_start(&process, $0) }
        guard code == 0 else { throw ReactorError(code: code, operation: "start \(words[0])") }
        return process
    }
}

/// Calls `body` with a command line as C has it.
private func withArguments<Result>(
    _ words: [String], _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?) -> Result
) -> Result {
    var arguments = words.map { strdup($0) } + [nil]
    defer { for argument in arguments { free(argument) } }
    return arguments.withUnsafeMutableBufferPointer { body($0.baseAddress) }
}
