import Glibc
import Reactor

/// Defers Ctrl-C, SIGTERM and SIGHUP until a command has cleaned up. A second signal ends the process at once.
final class Interruption {
    /// A supervisor may signal both the process and its group, which counts as one signal.
    private static let duplicateNanoseconds: UInt64 = 1_000_000_000

    private var watchers: [SignalWatcher] = []
    private var received: (signal: Int32, at: UInt64)?

    /// - Parameter onSignal: called from the loop at the first signal.
    init(on loop: EventLoop, onSignal: @escaping () -> Void) throws(ReactorError) {
        for signal in [SIGINT, SIGTERM, SIGHUP] where !SignalWatcher.isIgnored(signal) {
            let watcher = try SignalWatcher(on: loop, signal: signal) { [self] in
                if let received {
                    if Moment.now - received.at > Self.duplicateNanoseconds { end() }
                    return
                }
                received = (signal, Moment.now)
                onSignal()
            }
            watchers.append(watcher)
        }
    }

    var isReceived: Bool { received != nil }

    /// Stops watching. If a signal was received, it now ends the process.
    func end() {
        for watcher in watchers { watcher.close() }
        if let received { raise(received.signal) }
    }
}
