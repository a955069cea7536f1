import StateMachine

/// Snapshots as bytes.
enum SnapshotBytes {
    static func encode(_ state: StateMachine) -> [UInt8] {
        var encoder = SnapshotEncoder(state)
        var bytes: [UInt8] = []
        while let frame = encoder.next() { bytes += frame }
        return bytes
    }

    /// - Throws: ``BrokenPromise``: `bytes` are what ``encode(_:)`` made.
    static func decode(_ bytes: [UInt8]) throws(BrokenPromise) -> StateMachine {
        do throws(SnapshotFailure) {
            var decoder = SnapshotDecoder()
            try decoder.add(bytes[...])
            return try decoder.finish().0
        } catch {
            throw BrokenPromise("a snapshot that was made here cannot be read: \(error)")
        }
    }
}
