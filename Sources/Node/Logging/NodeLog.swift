import Diagnostics
import Glibc
import Logging
import Startup
import Synchronization

/// The log of this process. All copies of its logger share its level, which can change at any time.
final class NodeLog: Sendable {
    /// The time for which the last line of a process waits for the reader.
    static let lastWordsMilliseconds: Int32 = 1_000

    let format: LogFormat
    private let state: Mutex<State>

    private struct State: Sendable {
        var level: Logger.Level
        var output: LineOutput
    }

    /// - Parameter descriptor: where lines are written; stderr by default.
    init(level: Logger.Level, format: LogFormat, descriptor: Int32 = STDERR_FILENO) {
        self.format = format
        let output = LineOutput(descriptor: descriptor) { count in
            LogLine(level: .warning, message: "dropped \(count) log lines because the log buffer was full")
                .bytes(as: format)
        }
        state = Mutex(State(level: level, output: output))
    }

    var logger: Logger { Logger(label: "raftd") { _ in NodeLogHandler(log: self) } }

    /// The lowest level that is written.
    var level: Logger.Level {
        get { state.withLock { $0.level } }
        set { state.withLock { $0.level = newValue } }
    }

    /// True if lines are waiting for the reader.
    var isBehind: Bool { state.withLock { $0.output.isBehind } }

    /// Writes the waiting lines, as far as the reader accepts them.
    func catchUp() { state.withLock { $0.output.catchUp() } }

    func write(_ line: LogLine) {
        let bytes = line.bytes(as: format)
        let patience = line.level == .critical ? Self.lastWordsMilliseconds : 0
        state.withLock { $0.output.add(bytes, patienceMilliseconds: patience) }
    }
}

/// The adapter for swift-log.
private struct NodeLogHandler: LogHandler {
    let log: NodeLog
    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?

    var logLevel: Logger.Level {
        get { log.level }
        set { log.level = newValue }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var fields = metadata
        // Metadata of the event override those of the provider, and these the logger's.
        for more in [metadataProvider?.get(), event.metadata] { fields.merge(more ?? [:]) { _, nearer in nearer } }
        if let error = event.error { fields["error"] = "\(error)" }
        log.write(LogLine(level: event.level, message: event.message.description, metadata: fields))
    }
}

/// Limits how often a repeated event is logged.
struct RateLimit {
    private let interval: UInt64
    private var next: UInt64 = 0
    private var skipped: UInt64 = 0

    init(perMilliseconds milliseconds: UInt64) {
        interval = milliseconds * 1_000_000
    }

    /// - Parameter now: monotonic time in nanoseconds.
    /// - Returns: nil if the event is to be skipped, else the number of events skipped since the last one.
    mutating func admit(at now: UInt64) -> UInt64? {
        guard now >= next else {
            skipped += 1
            return nil
        }
        defer { (next, skipped) = (now + interval, 0) }
        return skipped
    }
}

extension Report.Level {
    /// The same level in the log.
    var logged: Logger.Level {
        switch self {
        case .info: .info
        case .warning: .warning
        case .error: .error
        }
    }
}
