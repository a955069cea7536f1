/// The closed chunks of all session logs, each of them once: forks share those before the fork.
struct SessionChunks: Sendable {
    private struct Shared {
        let chunk: SessionLog.Chunk
        /// The number of logs that have it.
        var count: Int
    }

    /// By their contents.
    private var chunks = OrderedMap<Shared>()
    /// About how many bytes they take.
    private(set) var bytes = 0
    /// The chunks that have moved to disk.
    var archive: BlockTable = BlockTable()

    /// Adds a chunk of a log.
    /// - Returns: the one that the log must keep, which has the same entries.
    /// - Precondition: it is closed.
    /// - Complexity: O(log chunks), and O(bytes) for one that is not the same object.
    mutating func add(_ chunk: SessionLog.Chunk) -> SessionLog.Chunk {
        let known = chunks.update(chunk.key) { shared -> SessionLog.Chunk in
            // The hash in the key is a sum, for which somebody might find other entries.
            guard shared.chunk === chunk || shared.chunk.hasEntries(of: chunk) else { return chunk }
            shared.count += 1
            return shared.chunk
        }
        if known == nil { chunks.put(chunk.key, Shared(chunk: chunk, count: 1)) }
        if known == nil || known === chunk && !isShared(chunk) { bytes += chunk.byteCount }
        return known ?? chunk
    }

    /// Removes a chunk from one of the logs that have it.
    /// - Complexity: O(log chunks).
    mutating func remove(_ chunk: SessionLog.Chunk) {
        guard isShared(chunk) else { return bytes -= chunk.byteCount }
        let left = chunks.update(chunk.key) { shared in
            shared.count -= 1
            return shared.count
        }
        guard left == 0 else { return }
        chunks.remove(chunk.key)
        bytes -= chunk.byteCount
    }

    /// True if several logs have the chunk.
    func hasSeveralOwners(_ chunk: SessionLog.Chunk) -> Bool {
        chunk.isClosed && chunks.get(chunk.key).map { $0.chunk === chunk && $0.count > 1 } ?? false
    }

    /// False for a chunk whose key another one has.
    private func isShared(_ chunk: SessionLog.Chunk) -> Bool { chunks.get(chunk.key)?.chunk === chunk }
}
