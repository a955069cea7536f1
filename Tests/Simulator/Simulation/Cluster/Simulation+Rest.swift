import Chunks
import Replica

extension Simulation {
    /// Checks that archiving comes to rest once the clients have stopped, and has not written too much by then.
    func awaitRest() throws(Violation) {
        let quietMilliseconds: UInt64 = 3 * settings.replica.purge.delayMilliseconds
        for _ in 0..<20 {
            let before: Int = observedPacks.builtBytes
            run(forMilliseconds: quietMilliseconds)
            if let violation { throw violation }
            let appended: Int = model.appendedBytes
            guard observedPacks.builtBytes <= Archiver.writeAmplification * appended else {
                throw Violation("\(observedPacks.builtBytes) bytes of packs were built for \(appended) appended bytes")
            }
            if observedPacks.builtBytes == before { return }
        }
        throw Violation("packs are still being built \(20 * quietMilliseconds) ms after the last client: \(states)")
    }
}
