import Bytes
import CLibUV
import CLinux
import Glibc

/// Calls back on the loop when the process receives a signal. It stays alive, and keeps the loop running, until ``close()``.
public final class SignalWatcher {
    private let loop: EventLoop
    private let handle: Handle<uv_signal_t>
    /// Nil once closed.
    private var handler: (() -> Void)?

    /// Watches for `signal`, such as `SIGTERM`.
    /// - Throws: `EINVAL` for a signal that cannot be caught.
    public init(on loop: EventLoop, signal: Int32, _ handler: @escaping () -> Void) throws(ReactorError) {
        let operation = "watch for signal \(signal)"
        self.loop = loop
        self.handler = handler
        handle = try Handle(on: loop, for: operation, uv_signal_init)
        handle.retain(self)
        let status = uv_signal_start(
            handle.pointer,
            { handle, _ in withOwner(of: handle) { (watcher: SignalWatcher) in watcher.received() } },
            signal
        )
        guard status == 0 else {
            close()
            throw ReactorError(status: status, operation: operation)
        }
        // The signal may be blocked in the mask that the process has inherited.
        SignalWatcher.setMask(SIG_UNBLOCK, signal)
    }

    /// Blocks a signal until there is a watcher for it.
    public static func hold(_ signal: Int32) { setMask(SIG_BLOCK, signal) }

    private static func setMask(_ change: Int32, _ signal: Int32) {
        var set = sigset_t()
        sigemptyset(&set)
        sigaddset(&set, signal)
        let status = pthread_sigmask(change, &set, nil)
        invariant(status == 0, "the mask of signal \(signal) cannot be changed: errno \(status)")
    }

    /// Stops watching. Without another watcher the signal has its default effect again. Idempotent.
    public func close() {
        guard handler != nil else { return }
        handler = nil
        handle.close()
    }

    /// Ignores SIGPIPE, so that writing to a closed connection fails with `EPIPE` instead of ending the process.
    public static func ignorePipe() { ignore([SIGPIPE]) }

    /// True if the process ignores a signal, such as SIGHUP under `nohup`.
    public static func isIgnored(_ signal: Int32) -> Bool { process_ignores(signal) }

    /// Ignores signals.
    public static func ignore(_ signals: [Int32]) {
        // Fails only for signals that do not exist or cannot be ignored.
        for number in signals { signal(number, SIG_IGN) }
    }

    private func received() {
        // A copy: the closure may close the watcher while it runs.
        let handler = self.handler
        handler?()
    }
}
