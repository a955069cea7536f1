import Bytes
import CLinux

// The end of a turn, and how turns share their time: docs/internals/event-loop.md#bounded-turns.

extension EventLoop {
    /// The number of rounds of deferred work in one turn, so that it cannot keep the loop from its sockets.
    private static let maximumRounds: Int = 8
    /// The time after which a turn begins no more long work.
    private static let longWorkNanoseconds: UInt64 = 1_000_000

    /// Makes the process's allocator free memory in small steps. Call it once, before any thread starts.
    public static func avoidAllocatorPauses() { allocator_disable_fast_bins() }

    /// Runs `work` at the end of this turn, before ``onTurnEnd``. For callbacks that must not run within the current
    /// call.
    public func `defer`(_ work: @escaping () -> Void) {
        queues.deferred.append(work)
    }

    /// Runs `work` soon. Each turn runs only a slice of such work, so that any amount of it delays neither other
    /// clients nor heartbeats.
    /// - Parameter isUrgent: true if it comes before the others.
    public func deferLong(isUrgent: Bool = false, _ work: @escaping () -> Void) {
        if isUrgent {
            queues.long.prepend((work, meter.activity))
        } else {
            queues.long.append((work, meter.activity))
        }
    }

    /// As ``deferLong(isUrgent:_:)``, in a queue that never waits for that one. For the next turn of a connection, and
    /// for small requests.
    public func deferFairly(_ work: @escaping () -> Void) { queues.fair.append((work, meter.activity)) }

    /// True within work from these two queues, which need not be deferred again.
    public var isDoingLongWork: Bool { longWorkEnd != nil }

    /// True if this turn has done enough for clients: the rest belongs in ``deferLong(isUrgent:_:)``.
    public var shouldYield: Bool {
        guard let longWorkEnd else { return inputSlice.isSpent(on: self) }
        return nowNanoseconds >= longWorkEnd
    }

    /// Names what runs from now on, for the report of a long turn.
    public func begin(_ activity: String) {
        meter.begin(activity, now: nowNanoseconds)
    }

    /// Replaces the name of the activity that began last.
    public func rename(_ activity: String) { meter.activity = activity }

    /// Sends the connection's writes at the end of this turn. Must be called once per turn and connection.
    func flushAtTurnEnd(_ connection: TCPConnection) {
        queues.dirtyConnections.append(connection)
    }

    /// Does some of the long work, then runs the deferred work until there is no more.
    func endTurn() {
        if queues.hasBacklog { runBacklog() }
        for _ in 0..<Self.maximumRounds {
            runDeferred()
            onTurnEnd?()
            guard !queues.isEmpty else { return setWaiting(true) }
            flushConnections()
            guard queues.needsRound else { break }
        }
        setWaiting(queues.isEmpty)
    }

    private func runBacklog() {
        while !queues.delayedConnections.isEmpty, !outputSlice.isSpent(on: self) {
            let connection: TCPConnection = queues.delayedConnections.removeFirst()
            connection.flush()
        }
        runSlice { queues.fair.popFirst() }
        runSlice { queues.long.popFirst() }
    }

    func beginNextTurn() {
        turn += 1
        guard let onTurnMeasured else { return }
        onTurnMeasured(meter.endTurn(now: nowNanoseconds))
    }

    private func runSlice(of next: () -> TurnQueues.Work?) {
        longWorkEnd = nowNanoseconds + Self.longWorkNanoseconds
        defer { longWorkEnd = nil }
        while let (work, activity) = next() {
            begin(activity ?? "deferred work")
            work()
            // What it has written takes as long to send.
            flushConnections()
            if shouldYield { return }
        }
    }

    private func runDeferred() {
        for _ in 0..<queues.deferred.count {
            let work: () -> Void = queues.deferred.removeFirst()
            work()
        }
    }

    private func flushConnections() {
        // Those that become dirty meanwhile wait for the next round.
        for _ in 0..<queues.dirtyConnections.count {
            let connection: TCPConnection = queues.dirtyConnections.removeFirst()
            if connection.yields, outputSlice.isSpent(on: self) {
                queues.delayedConnections.append(connection)
            } else {
                connection.flush()
            }
        }
    }
}
