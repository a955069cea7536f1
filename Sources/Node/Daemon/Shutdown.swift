import Glibc
import Logging
import Reactor
import Replica

/// Stops a node in order at SIGTERM, SIGINT or the end of stdin: readiness off, leadership transferred, pending requests answered, log
/// synced and sealed, exit 0. After the deadline or at a second signal the process exits at once.
/// During `--drain-wait`, a second signal only ends that wait.
final class Shutdown {
    static let drainMilliseconds: UInt64 = 5_000
    /// Shorter than for signals, since whoever closed stdin is waiting for the process to end.
    static let endOfInputMilliseconds: UInt64 = 1_500
    static let deadlineMilliseconds: UInt64 = 9_500

    private let runtime: NodeRuntime
    private let reload: ConfigurationReload
    private let notifier: ServiceNotifier?
    private let waitMilliseconds: UInt64
    /// Set while the ports stay open although `/readyz` says 503.
    private var wait: Timer?
    private var watchers: [SignalWatcher] = []
    private var deadline: Timer?
    private var isUnderWay = false

    /// - Parameter waitMilliseconds: `--drain-wait`.
    /// - Throws: if a signal cannot be watched.
    init(
        _ runtime: NodeRuntime, _ reload: ConfigurationReload, _ notifier: ServiceNotifier?, waitMilliseconds: UInt64
    ) throws(ReactorError) {
        self.runtime = runtime
        self.reload = reload
        self.notifier = notifier
        self.waitMilliseconds = waitMilliseconds
        for signal in [SIGTERM, SIGINT] {
            watchers.append(
                try SignalWatcher(on: runtime.driver.loop, signal: signal) { [weak self] in self?.signalled() })
        }
        runtime.stdio?.onEnd = { [weak self] in self?.inputEnded() }
    }

    private func signalled() {
        guard !isUnderWay else { runtime.driver.stopAtOnce("stopped immediately by a second signal") }
        guard wait == nil, waitMilliseconds > 0 else { return stop() }
        runtime.driver.isStopping = true
        runtime.driver.log.logger.info("stopping in \(waitMilliseconds) ms: /readyz already returns 503")
        let wait = Timer(on: runtime.driver.loop) { [weak self] in self?.stop() }
        wait.start(afterMilliseconds: waitMilliseconds)
        self.wait = wait
    }

    private func stop() {
        guard !isUnderWay else { return }
        begin()
        // While clients drain, their requests are forwarded to the next leader.
        runtime.driver.prepareToStop(servesClients: true)
        runtime.drainClients(withinMilliseconds: Shutdown.drainMilliseconds) { [weak self] in self?.clientsDrained() }
    }

    /// Stops the replica only after draining, since messages already read may need further requests.
    private func inputEnded() {
        guard !isUnderWay else { return }
        begin()
        runtime.drainClients(withinMilliseconds: Shutdown.endOfInputMilliseconds) { [weak self] in
            self?.clientsDrained()
        }
    }

    private func begin() {
        isUnderWay = true
        wait?.close()
        notifier?.stopping()
        runtime.driver.log.logger.info("stopping")
        let deadline = Timer(on: runtime.driver.loop) { [runtime] in
            runtime.driver.stopAtOnce(
                "shutdown did not finish within \(Shutdown.deadlineMilliseconds) ms; exiting anyway")
        }
        deadline.start(afterMilliseconds: Shutdown.deadlineMilliseconds)
        // It also ends a loop that has nothing to do but to wait for a file or a name server that hangs.
        deadline.unref()
        self.deadline = deadline
    }

    private func clientsDrained() {
        runtime.driver.timeline?.announceStop { [weak self] in self?.stopReplica() }
    }

    private func stopReplica() {
        runtime.onFlushed = { [weak self] in self?.closeIfQuiet() }
        // Again, to seal what was logged in the meantime.
        runtime.driver.prepareToStop(servesClients: false)
    }

    /// Must be called when the loop has ended.
    func close() { deadline?.close() }

    private func closeIfQuiet() {
        guard runtime.driver.replica.isQuiet else { return }
        runtime.onFlushed = nil
        runtime.driver.loop.defer { [self] in
            runtime.close { [self] in
                notifier?.close()
                for watcher in watchers { watcher.close() }
                reload.close()
            }
        }
    }
}
