import Glibc
import Reactor

/// A command that runs while this process holds a lease. Between the two stands a ``LockGuard``.
final class GuardedCommand {
    private let words: [String]
    private let lease: HeldLease
    private let nodes: NodeClients
    /// The guard, while it runs.
    private var process: pid_t?
    private var end: Subprocess.End?
    /// The last signal that was handed on.
    private var relayed: Int32 = 0

    init(_ words: [String], under lease: HeldLease, _ nodes: NodeClients) {
        self.words = words
        self.lease = lease
        self.nodes = nodes
    }

    /// Runs the command and renews the lease meanwhile.
    /// - Returns: its exit status, or 128 and the number of the signal that has ended it, as shells count.
    /// - Throws: exit 75 if the lease was lost: the command was ended.
    func run() throws -> Int32 {
        let heeded = LockGuard.endings.filter { !SignalWatcher.isIgnored($0) }
        let order = LockGuard.Order(
            holder: getpid(), end: lease.end, patience: lease.patience,
            ignored: LockGuard.endings.filter { !heeded.contains($0) }, command: words)
        // This process must outlive the command to end the lease.
        let watchers = try heeded.map { signal in
            try SignalWatcher(on: nodes.loop, signal: signal) { [unowned self] in relay(signal) }
        }
        defer { for watcher in watchers { watcher.close() } }
        // It gets what runs below the guard if that is killed.
        try Subprocess.adoptOrphans()
        let childWatcher = try SignalWatcher(on: nodes.loop, signal: SIGCHLD) { [unowned self] in reap() }
        defer { childWatcher.close() }
        process = try Subprocess.start("/proc/self/exe", [LockGuard.name] + order.words, resetsSignals: true)
        while true {
            if let end { return try status(of: end) }
            nodes.pause(milliseconds: lease.pauseMilliseconds)
            if end == nil { keepLease() }
        }
    }

    private func reap() {
        guard let ended = process.flatMap(Subprocess.reap) else { return }
        process = nil
        end = ended
        nodes.loop.stop()
    }

    /// Sends the guard a signal with a number, which it reads with sigtimedwait(2).
    private func send(_ signal: Int32, carrying number: Int) {
        guard let process else { return }
        sigqueue(process, signal, sigval(sival_ptr: UnsafeMutableRawPointer(bitPattern: number)))
    }

    private func relay(_ signal: Int32) {
        relayed = signal
        send(LockGuard.relay, carrying: Int(signal))
    }

    private func keepLease() {
        guard lease.isHeld else { return }
        lease.renew()
        send(LockGuard.renewal, carrying: Int(lease.end))
    }

    private func status(of end: Subprocess.End) throws(ToolFailure) -> Int32 {
        switch end {
        case .exited(let status) where !lease.isLost: return status
        // It had not yet begun.
        case .killed(LockGuard.relay): return 128 + relayed
        case .exited, .killed(LockGuard.leaseIsOver):
            let reason = "the lease \(lease.name) was lost (\(lease.lastFailure)), and \(words[0]) was terminated"
            throw ToolFailure(reason, ToolExit.outcomeUnknown)
        case .killed(let signal):
            endWithoutGuard()
            return 128 + signal
        }
    }

    /// Ends what the guard has left behind.
    private func endWithoutGuard() {
        var tree = ProcessTree()
        let begin = Moment.now
        while ProcessTree.reap() {
            tree.end(isPatient: Moment.now < begin + lease.patience)
            nodes.pause(milliseconds: min(50, lease.pauseMilliseconds))
            if lease.isDue { keepLease() }
        }
    }
}
