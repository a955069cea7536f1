import Glibc
import Synchronization
import Testing

@testable import Reactor

extension ReactorTests {
    @Suite struct TurnTests {
        private func burn(milliseconds: Int) {
            func used() -> Int {
                var time = timespec()
                clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
                return time.tv_sec * 1000 + time.tv_nsec / 1_000_000
            }
            let end = used() + milliseconds
            while used() <= end {}
        }

        @Test func aTurnIsMeasuredInCPUTimeAndNamed() throws {
            var costs: [TurnCost] = []
            try onLoop { loop in
                loop.onTurnMeasured = { costs.append($0) }
                var timer: Timer?
                timer = Timer(on: loop) {
                    loop.begin("sleeping and computing")
                    usleep(300_000)
                    burn(milliseconds: 20)
                    loop.begin("closing")
                    // Keeps the loop running for another turn.
                    loop.workers.run(.short, {}, then: { timer?.close() })
                }
                timer?.start(afterMilliseconds: 1)
            }
            let longest = try #require(costs.max { $0.nanoseconds < $1.nanoseconds })
            #expect(
                (20_000_000..<300_000_000).contains(longest.nanoseconds) && longest.activity == "sleeping and computing"
            )
        }

        @Test func busyConnectionsAreReadInSeveralTurns() throws {
            var turns: [UInt64] = []
            try onLoop { loop in
                var pairs: [(near: TCPConnection, far: TCPConnection)] = []
                for _ in 0..<12 {
                    let server = Peer()
                    server.onReceived = { far, _ in
                        turns.append(loop.turn)
                        burn(milliseconds: 6)
                        far.close()
                    }
                    try connectPair(on: loop, Peer(), server) { near, far in
                        pairs.append((near, far))
                        guard pairs.count == 12 else { return }
                        for (near, far) in pairs {
                            far.yields = true
                            far.startReading()
                            near.write([1])
                            near.closeAfterWrites()
                        }
                    }
                }
            }
            // One from the poll, and one at each of the two ends of a turn.
            #expect(turns.count == 12 && Set(turns).count >= 4)
        }

        @Test func aShortJobPassesALongOneAndAnUnwantedOneIsSkipped() throws {
            let isShortDone = Atomic(false)
            let runs = Atomic(0)
            var completed: [String] = []
            try onLoop { loop in
                let workers = loop.workers
                workers.run(.long) {
                    for _ in 0..<60_000 where !isShortDone.load(ordering: .relaxed) { usleep(1000) }
                } then: {
                    completed.append("long")
                }
                workers.run(.long, while: { completed.isEmpty }) {
                    runs.add(1, ordering: .relaxed).newValue
                } then: { _ in
                    completed.append("unwanted")
                }
                workers.run(.short, {}) {
                    completed.append("short")
                    isShortDone.store(true, ordering: .relaxed)
                }
            }
            let count = runs.load(ordering: .relaxed)
            #expect(completed == ["short", "long"] && count == 0)
        }
    }
}
