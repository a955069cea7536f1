import Glibc
import Testing
import Tiers

/// `RAFTD_MODEL_SEEDS=FIRST-LAST` chooses the seeds of the long run.
@Suite struct RecoveryModelTests {
    @Test(.slow) func aFewSeedsKeepTheInvariants() { run(1...60) }

    /// Rollbacks and copies whose revisions coincide with the end of the shipped log, or with another backup.
    @Test(.slow) func rareCoincidencesKeepTheInvariants() {
        run([1332, 3747, 3804, 3814, 4543, 5633, 6231, 6692, 7008, 8084, 8194, 8580, 8988, 9942])
    }

    @Test(.extended, arguments: 0..<4 as Range<UInt64>) func manySeedsKeepTheInvariants(part: UInt64) throws {
        let text = getenv("RAFTD_MODEL_SEEDS").map { String(cString: $0) } ?? "61-1000"
        let bounds = text.split(separator: "-").compactMap { UInt64($0) }
        let (first, last) = (try #require(bounds.min()), try #require(bounds.max()))
        run(stride(from: first + part, through: last, by: 4))
    }

    private func run(_ seeds: some Sequence<UInt64>) {
        for seed in seeds { #expect(throws: Never.self) { try RecoveryModel(seed: seed).run() } }
    }
}
