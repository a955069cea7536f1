import Raft
import Simulation
import Testing
import Tiers

/// Whatever a node writes at the limits of its APIs, it can read.
@Suite struct LimitTrialTests {
    @Test(.slow, arguments: [DiskFormat.oldestWritable, .newest])
    func allThatIsAcceptedCanBeRead(format: DiskFormat) throws {
        try LimitTrial(seed: format.rawValue, format: format).run(rounds: 2)
    }

    @Test(.extended, arguments: 1...30 as ClosedRange<UInt64>)
    func allThatIsAcceptedCanBeRead(seed: UInt64) throws {
        try LimitTrial(seed: seed, format: seed.isMultiple(of: 3) ? .oldestWritable : .newest).run(rounds: 6)
    }
}
