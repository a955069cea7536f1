import Bytes
import Console
import HTTP
import Raft
import StateMachine
import Storage
import TLS

/// Brings the chunks of all heaps of a state into a folder, as far as it lacks them: for a backup, and for a restore.
struct ContentsCopy {
    /// The bytes that were written.
    private(set) var newBytes: UInt64 = 0
    /// The heaps of which a chunk could not be had.
    private(set) var incomplete: [[UInt8]] = []
    /// The chunks that were written, or checked.
    private var sound: Set<Chunk.ID> = []

    /// The chunks of all heaps. Those without a file come first: a sweep may take them while the others are checked.
    static func chunks(of state: StateMachine, for folder: ChunkFolder) -> [(heap: [UInt8], chunk: Chunk)] {
        let all = state.contents.all.flatMap { heap, stored in stored.manifest.chunks.map { (heap, $0) } }
        let byPresence = Dictionary(grouping: all) { folder.has($0.1) }
        return byPresence[false, default: []] + byPresence[true, default: []]
    }

    /// True unless the folder has the chunk's very bytes. A file that has rotted is named on stderr.
    mutating func needs(_ chunk: Chunk, in folder: ChunkFolder) -> Bool {
        guard !sound.contains(chunk.id) else { return false }
        guard folder.has(chunk) else { return true }
        // discarded: a file that cannot be read is replaced, too
        guard let bytes = try? folder.read(chunk), SHA256.digest(bytes) == chunk.id.bytes else {
            Console.complain("\(folder.path)/\(chunk.id) is damaged, and is copied again: check that disk")
            return true
        }
        sound.insert(chunk.id)
        return false
    }

    /// - Parameter bytes: checked here; `nil` if there were none.
    mutating func add(_ bytes: [UInt8]?, as chunk: Chunk, of heap: [UInt8], to folder: ChunkFolder) throws(DiskFailure)
    {
        guard let bytes, SHA256.digest(bytes) == chunk.id.bytes else {
            if incomplete.last != heap { incomplete.append(heap) }
            return
        }
        try folder.write(bytes, as: chunk)
        sound.insert(chunk.id)
        newBytes += UInt64(bytes.count)
        StandardIO.progress("\(Printable.size(newBytes)) of contents copied")
    }

    func finish(_ folder: ChunkFolder) throws(DiskFailure) {
        StandardIO.endProgress()
        try folder.sync()
    }

    /// Such as `2 heaps (a, b)`.
    static func text(_ heaps: [[UInt8]]) -> String {
        let names = heaps.prefix(10).map { ShownText.shown($0) } + (heaps.count > 10 ? ["…"] : [])
        return "\(heaps.count) heap\(heaps.count == 1 ? "" : "s") (\(names.joined(separator: ", ")))"
    }
}

extension ClusterClient {
    /// The bytes of a chunk; `nil` if the cluster is there and no member that answers has them.
    func bytes(of chunk: Chunk) throws(ToolFailure) -> [UInt8]? {
        let response = try send(HTTPClientRequest(.get, "/v1/chunks/\(chunk.id)"), effect: .none)
        if try response.confirms(Absence(.chunk, Array("\(chunk.id)".utf8))) { return nil }
        guard response.status == .ok else { throw ServerError(response).failure }
        return response.body
    }
}
