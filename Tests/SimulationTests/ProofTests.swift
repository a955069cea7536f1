import Simulation
import Testing

/// A short, fixed part of the proofs of `raftsim`; `docs/internals/testing.md` has the commands of the long runs.
@Suite struct ProofTests {
    @Test(arguments: ["run --faults --nodes 5 --seed 1 --runs 30", "crash-points --short"])
    func everyPromiseIsKept(command: String) {
        #expect(raftsim(command) == 0)
    }

    /// A simulation that passes without syncs proves nothing.
    @Test func disksWithoutSyncAreFoundOut() {
        #expect(raftsim("run --faults --only crash --seed 1 --runs 10 --without-sync") == 1)
        #expect(raftsim("crash-loop --crashes 200 --seed 1 --without-sync") == 1)
    }

    /// - Returns: the exit status: 1 for a broken promise, which it has printed.
    private func raftsim(_ command: String) -> Int32 {
        SimulatorCommand.main(
            command.split(separator: " ").map(String.init), reading: { _, _ in preconditionFailure("reads no file") },
            note: { print($0) })
    }
}
