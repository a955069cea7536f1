import CLibUV  // Within this target, the compiler attributes `sigset_t` to this module.
import CLinux
import Glibc

/// Starts other programs with posix_spawn(3). `uv_spawn` would reset ignored signals, which defeats `nohup`.
public enum Subprocess {
    /// The end of a program.
    public enum End: Equatable, Sendable {
        /// It ended by itself, with this status.
        case exited(Int32)
        /// This signal ended it.
        case killed(Int32)
    }

    /// Starts a program with no signal blocked.
    /// - Parameters:
    ///   - program: its file, which is looked for in `PATH` unless there is a slash in it.
    ///   - words: its command line, which begins with a name for it.
    ///   - environment: nil for that of this process.
    ///   - outputs: the descriptors for its standard output and error; its input is then empty. With nil, it inherits
    ///     all three.
    ///   - resetsSignals: false if it keeps ignoring the signals that this process ignores.
    /// - Returns: its process ID.
    public static func start(
        _ program: String, _ words: [String], environment: [String: String]? = nil, outputs: (Int32, Int32)? = nil,
        resetsSignals: Bool = false
    ) throws(ReactorError) -> Int32 {
        var files = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&files)
        defer { posix_spawn_file_actions_destroy(&files) }
        if let outputs {
            posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
            posix_spawn_file_actions_adddup2(&files, outputs.0, STDOUT_FILENO)
            posix_spawn_file_actions_adddup2(&files, outputs.1, STDERR_FILENO)
        }

        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var signals = sigset_t()
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        if resetsSignals { sigfillset(&signals) }
        posix_spawnattr_setsigdefault(&attributes, &signals)
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))

        let arguments: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
        let variables: [UnsafeMutablePointer<CChar>?] = (environment ?? [:]).map { strdup("\($0)=\($1)") } + [nil]
        defer { for text in arguments + variables { free(text) } }
        var process: pid_t = 0
        let code = variables.withUnsafeBufferPointer {
            let variables = environment == nil ? UnsafePointer(environ) : $0.baseAddress
            return posix_spawnp(&process, program, &files, &attributes, arguments, variables)
        }
        guard code == 0 else { throw ReactorError(code: code, operation: "start \(program)") }
        return process
    }

    /// Collects the status of a child without waiting. After that, its process ID is no longer valid.
    /// - Returns: nil while it runs.
    public static func reap(_ process: Int32) -> End? {
        var status: Int32 = 0
        guard waitpid(process, &status, WNOHANG) == process else { return nil }
        return status & 0x7F == 0 ? .exited(status >> 8) : .killed(status & 0x7F)
    }

    /// Makes this process the parent of all below it that lose theirs. So it can wait until nothing is left of what it has started.
    public static func adoptOrphans() throws(ReactorError) {
        guard process_adopt_orphans() == 0 else { throw ReactorError(code: errno, operation: "adopt orphans") }
    }

    /// Gives this process the name that ps(1) and killall(1) go by.
    public static func rename(_ name: String) { process_set_name(name) }
}
