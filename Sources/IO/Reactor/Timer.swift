import Bytes
import CLibUV

/// A one-shot or repeating timer. Timers due in the same turn fire in the order of their deadlines.
///
/// It stays alive until ``close()``.
public final class Timer {
    private let loop: EventLoop
    private let handle: Handle<uv_timer_t>
    /// Nil once closed.
    private var fire: (() -> Void)?

    /// Creates a timer without starting it.
    public init(on loop: EventLoop, _ fire: @escaping () -> Void) {
        self.loop = loop
        self.fire = fire
        do {
            handle = try Handle(on: loop, for: "create a timer", uv_timer_init)
        } catch {
            invariantFailure("libuv refuses no timer, but: \(error)")
        }
        handle.retain(self)
    }

    /// Starts or restarts the timer. Has no effect after ``close()``.
    /// - Parameters:
    ///   - delay: the time from now. 0 counts as 1, so that a timer which restarts itself cannot keep the loop from its sockets.
    ///   - interval: 0 for a one-shot timer.
    public func start(afterMilliseconds delay: UInt64, repeatingMilliseconds interval: UInt64 = 0) {
        guard fire != nil else { return }
        // libuv counts from the time at which the loop last woke up, which may be long ago.
        let now = uv_hrtime() / 1_000_000
        let turnBegan = uv_now(loop.pointer)
        let late = now > turnBegan ? now - turnBegan : 0
        let (sum, overflow) = delay.addingReportingOverflow(late)
        let timeout = overflow ? UInt64.max : max(sum, 1)
        let status = uv_timer_start(
            handle.pointer,
            { handle in withOwner(of: handle) { (timer: Timer) in timer.fired() } },
            timeout,
            interval
        )
        invariant(status == 0, "libuv refuses to start an open timer: \(status)")
    }

    /// Lets the loop end although the timer runs.
    public func unref() { uv_unref(clibuv_handle(handle.pointer)) }

    /// Stops the timer; it can be started again.
    public func stop() {
        guard fire != nil else { return }
        uv_timer_stop(handle.pointer)
    }

    /// Closes the timer, which no longer fires. Idempotent.
    public func close() {
        guard fire != nil else { return }
        fire = nil
        handle.close()
    }

    private func fired() {
        // A copy: the closure may close the timer while it runs.
        let fire = self.fire
        loop.begin("a timer")
        fire?()
    }
}
