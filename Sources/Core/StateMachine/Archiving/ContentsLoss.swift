public import DataFiles
import Raft

/// The data that is unreadable without some chunks. Names ascend.
public struct ContentsLoss: Sendable, Equatable {
    public var heaps: [[UInt8]] = []
    public var packCount: Int = 0
    /// The session logs that have archived entries in those packs.
    public var sessions: [[UInt8]] = []

    public init() {}

    public var isEmpty: Bool { heaps.isEmpty && packCount == 0 }
}

extension SessionArchive {
    /// - Complexity: O(chunks + blocks); too much for the event loop.
    public func loss(of chunks: Set<Chunk.ID>) -> ContentsLoss {
        var loss = ContentsLoss()
        contents.heaps.forEach { name, stored in
            guard stored.manifest.chunks.contains(where: { chunks.contains($0.id) }) else { return !chunks.isEmpty }
            if HeapContents.isPack(name) { loss.packCount += 1 } else { loss.heaps.append(name) }
            return true
        }
        let ids = Set(chunks.flatMap { blocks(in: $0).map(\.id) })
        sessions.logs.forEach { name, log in
            if log.spans.contains(where: { ids.contains($0.id) }) { loss.sessions.append(name) }
            return !ids.isEmpty
        }
        return loss
    }
}
