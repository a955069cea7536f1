import HTTP
import Reactor

// The deadlines of requests, and the progress of large transfers.
extension HTTPClient {
    func arm(for deadline: UInt64) {
        if let armedFor, armedFor <= deadline { return }
        armedFor = deadline
        let now = loop.nowNanoseconds
        let distance = deadline > now ? deadline - now : 0
        deadlineTimer?.start(afterMilliseconds: (distance + 999_999) / 1_000_000)
    }

    func startSampling() {
        guard progress != nil, sampleTimer == nil else { return }
        sampleTimer = Timer(on: loop) { [weak self] in self?.sample() }
        let interval: UInt64 = TransferMeter.intervalMilliseconds
        sampleTimer?.start(afterMilliseconds: interval, repeatingMilliseconds: interval)
    }

    private func sample() {
        guard let progress, case .connected(let tcp) = state,
            queuedBytes >= TransferMeter.largeBytes || progress.isReceiving
        else {
            sampleTimer.take()?.close()
            return
        }
        guard let transfer = progress.sample(tcp, oldest: inFlight.first, now: loop.nowNanoseconds) else { return }
        // On a full link TCP may need several retransmissions, and progress is watched here anyway.
        if let milliseconds = options.userTimeoutMilliseconds {
            tcp.setUserTimeout(milliseconds: UInt32(clamping: 4 * UInt64(milliseconds)))
        }
        progress.onSlowTransfer(transfer)
    }

    func deadlineReached() {
        armedFor = nil
        let now = loop.nowNanoseconds
        progress?.extend(waiting + inFlight, now: now)
        let expired = waiting.filter { $0.deadline <= now }
        if !expired.isEmpty { waiting.removeAll { $0.deadline <= now } }
        for exchange in expired { queuedBytes -= exchange.bytes }
        // While it pauses after a failure, that tells more than the time.
        let cause = failure.map { .notSent($0.reason) } ?? dialler.pendingLookup ?? .timedOut(wasSent: false)
        for exchange in expired { exchange.fail(cause) }
        if case .connected(let tcp) = state, inFlight.contains(where: { $0.deadline <= now }) {
            disconnect(tcp, .lost("another request on the same connection timed out"), now: now)
        }
        if let next = (waiting + inFlight).map(\.deadline).min(), next != .max { arm(for: next) }
    }
}
