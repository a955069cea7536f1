import Reactor

/// Spaces the reads of all uploads of a node, in the order in which they come.
final class UploadPacer {
    private let loop: EventLoop
    private let pauseMilliseconds: (_ byteCount: Int) -> UInt64
    private var waiting: [(byteCount: Int, start: () -> Void)] = []
    /// The bytes that were paused for, and have not come.
    private var credit = 0
    /// Runs during a pause.
    private var timer: Timer?

    /// - Parameter pauseMilliseconds: tells the time from a read to the next.
    init(on loop: EventLoop, pauseMilliseconds: @escaping (_ byteCount: Int) -> UInt64) {
        self.loop = loop
        self.pauseMilliseconds = pauseMilliseconds
    }

    /// Runs `start` at once, or when its turn has come.
    func schedule(byteCount: Int, _ start: @escaping () -> Void) {
        waiting.append((byteCount, start))
        giveTurns()
    }

    /// A read has brought so many bytes fewer than it was scheduled with. The next ones need no pause.
    func refund(byteCount: Int) { credit += max(0, byteCount) }

    private func giveTurns() {
        while timer == nil, !waiting.isEmpty {
            let (byteCount, start) = waiting.removeFirst()
            let covered = min(credit, byteCount)
            credit -= covered
            pause(pauseMilliseconds(byteCount - covered))
            start()
        }
    }

    private func pause(_ milliseconds: UInt64) {
        guard milliseconds > 0 else { return }
        timer = Timer(on: loop) { [self] in
            timer.take()?.close()
            giveTurns()
        }
        timer?.start(afterMilliseconds: milliseconds)
    }
}
