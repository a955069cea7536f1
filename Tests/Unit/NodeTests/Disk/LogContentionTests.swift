import Testing

@testable import Node

/// Times are milliseconds of a clock of its own.
@Suite final class LogContentionTests {
    private var contention = LogContention()
    private var now: UInt64 = 1_000_000_000

    private func writeLog(taking milliseconds: UInt64) {
        let began = now
        now += milliseconds * 1_000_000
        contention.logJobEnds(began: began, now: now)
    }

    private var pause: UInt64 { contention.takePause(byteCount: 1 << 20, now: now) / 1_000_000 }

    /// The pause after so many chunks, each with one log write before it and one beside it.
    private func upload(_ chunks: Int = 100, alone: UInt64, beside: UInt64) -> UInt64? {
        (0..<chunks).map { _ in
            writeLog(taking: alone)
            contention.chunkJobBegins()
            writeLog(taking: beside)
            contention.chunkJobEnds(now: now)
            return pause
        }.last
    }

    @Test func uploadsGiveWayUpToALimitAndRecover() {
        #expect(upload(alone: 1, beside: 30) == 100)
        #expect(upload(alone: 1, beside: 2) == 0)
    }

    @Test func aDiskThatIsSlowByItselfCostsNothing() { #expect(upload(alone: 30, beside: 40) == 0) }

    @Test func oneHangCostsLittle() {
        #expect(upload(alone: 1, beside: 1) == 0)
        #expect(upload(1, alone: 1, beside: 190) == 10)
    }

    @Test func nobodyGivesWayToAnIdleLogAndThePauseIsRemembered() {
        #expect(upload(alone: 1, beside: 30) == 100)
        now += LogContention.memory
        writeLog(taking: 1)
        #expect(pause == 0)
        writeLog(taking: 1)
        #expect(pause == 93)
    }
}
