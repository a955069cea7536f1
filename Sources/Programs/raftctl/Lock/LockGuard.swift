import Console
import Glibc
import Reactor

/// The process between `raftctl lock` and its command. It ends all that the command has started before the lease ends, and when the holder is
/// gone, even by `kill -9`. See docs/internals/leases.md#raftctl-lock.
///
/// It is the same program, started again. All that it hears of are signals, which it waits for: none interrupts it, none ends it, and Ctrl-Z does
/// not stop it.
struct LockGuard {
    /// The arguments of this process.
    struct Order {
        /// The first word of the command line; no command of `raftctl` is called so.
        private static let mark = "--guard"

        /// The process that holds the lease.
        let holder: pid_t
        /// The end of the lease, as ``Moment`` counts.
        let end: UInt64
        /// The time before that in which the command may end in order, in nanoseconds.
        let patience: UInt64
        /// The signals that the command ignores, as under `nohup`.
        let ignored: [Int32]
        let command: [String]

        init(holder: pid_t, end: UInt64, patience: UInt64, ignored: [Int32], command: [String]) {
            self.holder = holder
            self.end = end
            self.patience = patience
            self.ignored = ignored
            self.command = command
        }

        /// Nil for the command line of a person.
        init?(_ words: [String]) {
            guard words.count > 5, words[0] == Order.mark, let holder = pid_t(words[1]), let end = UInt64(words[2]),
                let patience = UInt64(words[3])
            else { return nil }
            let ignored = words[4].split(separator: ",").compactMap { Int32($0) }
            self.init(holder: holder, end: end, patience: patience, ignored: ignored, command: Array(words[5...]))
        }

        var words: [String] {
            [Order.mark, "\(holder)", "\(end)", "\(patience)", ignored.map(String.init).joined(separator: ",")]
                + command
        }
    }

    /// The name of the process, so that `killall raftctl` leaves it alive to do its work.
    static let name = "lock-guard"
    /// The signal that ends this process when it has ended the command for want of a lease.
    static let leaseIsOver = SIGALRM
    /// The signals by which people and supervisors end a program.
    static let endings = [SIGTERM, SIGHUP, SIGINT, SIGQUIT]

    /// The signal with the end of the lease, which was renewed; 0 if it is lost.
    static let renewal = __libc_current_sigrtmin()
    /// The signal with the number of one of ``endings`` that the holder has got.
    static let relay = __libc_current_sigrtmin() + 1

    /// The time that a command has to end in order while the lease is renewed.
    private static let longestPatience: UInt64 = 10_000_000_000
    private static let second: UInt64 = 1_000_000_000

    private let order: Order
    private var tree = ProcessTree()
    private var leaseEnd: UInt64
    /// When the processes were told to end.
    private var endingSince: UInt64?
    private var isLeaseOver = false
    /// True once a signal meant the command: then it leaves nothing running.
    private var isSignalled = false
    /// When this process got a signal itself.
    private var received: [Int32: UInt64] = [:]
    /// The status of the command, as waitpid(2) has it, and when it was known.
    private var result: (status: Int32, time: UInt64)?
    private var hasComplained = false

    init(_ order: Order) {
        self.order = order
        leaseEnd = order.end
    }

    /// Runs the command and ends with its status.
    mutating func run() -> Never {
        Subprocess.rename(LockGuard.name)
        SignalWatcher.ignore(order.ignored)
        var all = sigset_t()
        sigfillset(&all)
        sigprocmask(SIG_BLOCK, &all, nil)
        let command: pid_t
        do throws(ReactorError) {
            try Subprocess.adoptOrphans()
            command = try Subprocess.start(order.command[0], order.command)
        } catch {
            Console.complain("\(error)")
            exit(127)
        }
        while ProcessTree.reap({ if $0 == command { result = ($1, Moment.now) } }), !hasLeftTheRest() {
            if endingSince == nil, mustEnd() { endingSince = Moment.now }
            if let endingSince { end(since: endingSince) }
            wait(for: all)
        }
        finish()
    }

    // MARK: Judgement

    private mutating func mustEnd() -> Bool {
        isLeaseOver = Moment.now + order.patience >= leaseEnd
        return isLeaseOver || getppid() != order.holder || result != nil
    }

    /// True if the command has ended by itself, and what it has started goes on. Tells of that.
    private func hasLeftTheRest() -> Bool {
        guard let result, endingSince == nil, !isSignalled, result.status & 0x7F == 0 else { return false }
        // The last of a pipeline needs a moment.
        while Moment.now < result.time + LockGuard.second / 10 {
            usleep(10_000)
            if !ProcessTree.reap() { return true }
        }
        let rest = ProcessTree.text(of: ProcessTree.members)
        if !rest.isEmpty { Console.complain("\(order.command[0]) exited and left processes running: \(rest)") }
        return true
    }

    private mutating func end(since begin: UInt64) {
        // While the holder renews the lease there is time. Without it somebody else may begin.
        let last = max(leaseEnd, begin + order.patience)
        let isPatient = Moment.now < min(last, begin + LockGuard.longestPatience)
        tree.end(isPatient: isPatient)
        guard !isPatient, !hasComplained, Moment.now > begin + LockGuard.longestPatience + LockGuard.second else {
            return
        }
        hasComplained = true
        Console.complain("cannot terminate these processes: \(ProcessTree.text(of: ProcessTree.members))")
    }

    private func finish() -> Never {
        if isLeaseOver {
            var signals = sigset_t()
            sigemptyset(&signals)
            sigaddset(&signals, LockGuard.leaseIsOver)
            raise(LockGuard.leaseIsOver)
            sigprocmask(SIG_UNBLOCK, &signals, nil)
        }
        let status = result?.status ?? 0
        let signal = status & 0x7F
        exit(signal == 0 ? status >> 8 & 0xFF : 128 + signal)
    }

    // MARK: Signals

    /// Waits for one signal, or until it is time to look again.
    private mutating func wait(for signals: sigset_t) {
        // A machine that has slept does not say so. While processes end, their children become this one's unannounced.
        var time = timespec(tv_sec: endingSince == nil ? 1 : 0, tv_nsec: endingSince == nil ? 0 : 50_000_000)
        var signals = signals
        var info = siginfo_t()
        let signal = sigtimedwait(&signals, &info, &time)
        let number = UInt(bitPattern: info._sifields._rt.si_sigval.sival_ptr)
        switch signal {
        case LockGuard.renewal: leaseEnd = UInt64(number)
        case LockGuard.relay: relay(Int32(truncatingIfNeeded: number))
        case _ where order.ignored.contains(signal): break
        case SIGTERM: endingSince = endingSince ?? Moment.now
        case _ where LockGuard.endings.contains(signal):
            received[signal] = Moment.now
            isSignalled = true
        default: break
        }
    }

    /// Hands on a signal that the holder has got.
    private mutating func relay(_ signal: Int32) {
        isSignalled = true
        guard signal != SIGTERM else { return endingSince = endingSince ?? Moment.now }
        // Ctrl-C goes to the whole process group, so that the command has got it already, and this process has it within a moment.
        usleep(100_000)
        var pending = sigset_t()
        sigpending(&pending)
        let wasOfGroup =
            sigismember(&pending, signal) == 1
            || received[signal].map { Moment.now < $0 + LockGuard.second } ?? false
        if !wasOfGroup { ProcessTree.send(signal) }
    }
}
