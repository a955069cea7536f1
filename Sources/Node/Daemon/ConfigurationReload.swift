import Glibc
import Logging
import Reactor
import Startup

/// Reads the configuration again at SIGHUP. Only the log level and the contents of certificate files change at once, everything else at the
/// next start. An invalid configuration is ignored.
final class ConfigurationReload {
    private let log: NodeLog
    private let options: Options
    private let worker: DiskWorker
    private let onSignal: () -> Void
    private var watcher: SignalWatcher?
    private var isReading: Bool = false
    /// True if a signal arrived during the read. Any number of them cause one more read.
    private var isOutdated: Bool = false

    /// - Parameter onSignal: called at each signal, for what else is read again.
    /// - Throws: if the signal cannot be watched.
    init(
        on loop: EventLoop, options: Options, log: NodeLog, onSignal: @escaping () -> Void = {}
    ) throws(ReactorError) {
        self.onSignal = onSignal
        self.log = log
        self.options = options
        worker = DiskWorker(on: loop)
        worker.startThreads([.side])
        watcher = try SignalWatcher(on: loop, signal: SIGHUP) { [weak self] in self?.begin() }
    }

    private func begin() {
        onSignal()
        if isReading { isOutdated = true } else { read() }
    }

    private func read() {
        isReading = true
        isOutdated = false
        worker.submit(.side, { Options.launch(readFile: ConfigurationFile.readAgain) }) { [weak self] launch in
            guard let self else { return }
            isReading = false
            take(launch)
            if isOutdated, watcher != nil { read() }
        }
    }

    func take(_ launch: Launch) {
        switch launch {
        case .run(let read): use(read)
        case .refuse(let failure): log.logger.error("reload failed, and the configuration is unchanged: \(failure)")
        // Impossible, since the arguments are those that have started a node.
        case .check, .recover, .print: break
        }
    }

    private func use(_ read: Options) {
        let old = log.level
        var rest = read
        rest.logLevel = options.logLevel
        let others = rest == options ? "" : "; other changes take effect at the next start"
        // Log the change at the lower of both levels, so that it is written.
        log.level = min(old, read.logLevel)
        log.logger.info("reloaded the configuration: log level \(read.logLevel), previously \(old)\(others)")
        log.level = read.logLevel
    }

    /// Stops watching the signal.
    func close() {
        watcher?.close()
        watcher = nil
        SignalWatcher.ignore([SIGHUP])
    }
}
