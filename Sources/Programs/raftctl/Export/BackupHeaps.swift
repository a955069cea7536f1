import DataFiles
import StateMachine

/// Some heaps of a backup. Their verified chunks are in temporary files.
final class BackupHeaps {
    private let backupName: String
    private let staging: StagingFolder
    /// By bytes, since strings are equal even if their Unicode normalization differs.
    private var chunks: [[UInt8]: [Chunk]] = [:]
    private var paths: [Chunk: String] = [:]
    private var missing: Set<Chunk> = []
    /// The first damage that was found.
    private var damage: String?

    init(_ heaps: [String], of source: ExportedBackup) throws {
        backupName = source.name
        staging = try StagingFolder.temporary()
        switch source {
        case .file(let path, let contents):
            let file = try BackupFile(path, contents: contents, keepsOnlyHeaps: true)
            guard find(heaps, in: file.state) else { return }
            damage = try file.readContents(keep).first { missing.contains($0.chunk) }?.damage
        case .stored(let stored, let repository):
            let backup = try RepositoryBackup(stored, in: repository, salvages: true, keepsOnlyHeaps: true)
            guard find(heaps, in: backup.state) else { return }
            damage = try backup.copy(missing, keep).first
        case .replayed(let backup):
            guard find(heaps, in: backup.state) else { return }
            damage = try backup.copy(missing, keep).first
        }
    }

    /// `nil` if the heap can be read.
    func failure(of heap: String) -> ToolFailure? {
        guard let chunks = chunks[Array(heap.utf8)] else {
            return ToolFailure("\(backupName) has no heap \(ShownText.shown(heap))", ToolExit.keyAbsent)
        }
        guard !missing.isDisjoint(with: chunks) else { return nil }
        let reason = damage.map { "\($0). Use another backup" } ?? "if they were saved separately, give --contents DIR"
        return ToolFailure("\(backupName) lacks the contents of \(ShownText.shown(heap)): \(reason)")
    }

    func read(_ heap: String, _ take: ([UInt8]) throws -> Void) throws {
        if let failure = failure(of: heap) { throw failure }
        for path in (chunks[Array(heap.utf8)] ?? []).compactMap({ paths[$0] }) {
            let source = try FileSource(path)
            while let piece = try source.next() { try take(piece) }
        }
        withExtendedLifetime(staging) {}
    }

    /// - Returns: false if the state has none of them.
    private func find(_ heaps: [String], in state: StateMachine) -> Bool {
        let outline = SnapshotOutline(state)
        for heap in heaps { chunks[Array(heap.utf8)] = outline.chunks(ofHeap: Array(heap.utf8)) }
        missing = Set(chunks.values.joined())
        return !chunks.isEmpty
    }

    private func keep(_ chunk: Chunk, _ bytes: [UInt8]) throws {
        guard missing.remove(chunk) != nil else { return }
        let file = try FileSink(staging.newPath())
        try file.append(bytes)
        try file.flush()
        paths[chunk] = file.path
    }
}
