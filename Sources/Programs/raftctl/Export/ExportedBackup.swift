import ArgumentParser
import Backups
import Bytes
import Console
import DataFiles
import Export
import Replay
import StateMachine

/// The backup that `raftctl export --from` reads.
enum ExportedBackup {
    case file(String, contents: String?)
    case stored(StoredBackup, Repository)
    case replayed(ReplayedBackup)

    /// - Parameter goal: see ``RepositoryMoment``.
    init(_ location: BackupLocation, _ selection: BackupSelection, at goal: ReplayGoal?, memory: MemoryBudget) throws {
        switch location {
        case .file(let path, let contents): self = .file(path, contents: contents)
        case .repository(let repository):
            switch try RepositoryMoment(of: repository, selection, at: goal, memory: memory).source {
            case .replayed(let backup): self = .replayed(backup)
            case .backup(let backup):
                Console.complain(
                    "reading backup \(backup.id.short), taken at \(UTCTime.text(milliseconds: backup.id.time))")
                self = .stored(backup, repository)
            }
        }
    }

    var name: String {
        switch self {
        case .file(let path, _): path == "-" ? "standard input" : path
        case .stored(let backup, _): "backup \(backup.id.short)"
        case .replayed(let backup): "the state at revision \(backup.state.lastApplied)"
        }
    }

    func export(_ selection: Selection, to writer: ExportWriter) throws {
        try withSnapshot { source, backup in
            var size: UInt64 = 0
            let heaps: [HeapRecord]
            do {
                let packs = try BackupPacks(of: self, snapshot: source, selection)
                var export = SnapshotExport(selection, to: writer, load: packs.load)
                try export.run(
                    next: {
                        let piece = try source.next()
                        size += UInt64(piece?.count ?? 0)
                        if !selection.prefix.isEmpty {
                            StandardIO.progress("\(Printable.size(size)) of the backup read")
                        }
                        return piece
                    }, rewind: source.rewind)
                heaps = export.heaps
            } catch let failure as SnapshotFailure {
                throw ToolFailure("cannot read \(name): \(failure.reason). Check it with raftctl verify")
            }
            guard !writer.files.isEmpty || !heaps.isEmpty else { return }
            try source.rewind()
            try backup.export(writer.files, heaps, to: writer)
        }
    }

    /// Writes the contents of a heap, after all its chunks were verified.
    func extract(heap: String, to output: ExportFile) throws {
        try BackupHeaps([heap], of: self).read(heap, output.write)
    }

    private func export(_ files: [StoredFile], _ heaps: [HeapRecord], to writer: ExportWriter) throws {
        func name(of heap: HeapRecord) -> String { String(decoding: heap.name, as: UTF8.self) }
        let names: [String] = files.map(\.heap) + heaps.filter(\.hasContents).map(name)
        var contents: BackupHeaps?
        var damage: String?
        do {
            if !names.isEmpty { contents = try BackupHeaps(names, of: self) }
        } catch let failure as ToolFailure {
            damage = failure.message
        } catch let failure as BackupFailure {
            damage = "\(failure)"
        }
        let read: HeapSource = { try contents?.read($0, $1) }
        for file in files {
            if let reason = damage ?? contents?.failure(of: file.heap)?.message {
                try writer.omit(file, because: reason)
            } else {
                try writer.add(file, from: read)
            }
        }
        for heap in heaps {
            if heap.hasContents, let reason = damage ?? contents?.failure(of: name(of: heap))?.message {
                writer.omit(heap, because: reason)
            } else {
                try writer.add(heap, from: read)
            }
        }
    }

    /// A pipe is copied to a temporary file first, which `body` gets as the backup.
    private func withSnapshot(_ body: (any ByteSource, ExportedBackup) throws -> Void) throws {
        switch self {
        case .stored(let backup, let repository): try repository.withSnapshot(of: backup.id) { try body($0, self) }
        case .replayed(let backup): try body(StateSource(backup.state), self)
        case .file(let path, let contents):
            let source = try FileSource.open(path)
            guard !source.isAtStartOfFile else { return try body(source, self) }
            let staging = try StagingFolder.temporary()
            let copy = try staging.copy(source)
            try withExtendedLifetime(staging) { try body(try FileSource(copy), .file(copy, contents: contents)) }
        }
    }
}

extension BackupPacks {
    /// Scans the snapshot for the packs of the selected logs, and downloads them from a repository.
    init(of backup: ExportedBackup, snapshot source: any ByteSource, _ selection: Selection) throws {
        guard selection.includesSessions else { return }
        var extractor = SnapshotExtractor(readsEntries: false) { selection.includes(session: $0) }
        var needed: Set<Chunk.ID> = []
        while !extractor.isFinished {
            for case .archived(_, let block?) in try extractor.add(try source.next()) {
                needed.formUnion(block.extents.map(\.pack))
            }
        }
        try source.rewind()
        guard !needed.isEmpty else { return }
        switch backup {
        case .file(_, let contents):
            file = (source as? FileSource).map { ($0, extractor.chunkOffsets) }
            for pack in needed { paths[pack] = contents.map { "\(StandardIO.resolved($0))/\(pack)" } }
        case .stored(_, let repository):
            // discarded: the export names each conversation that lacks a pack
            _ = try repository.readChunks(try repository.copies { needed.contains($0.id) }) { try stage($0, $1) }
        case .replayed(let backup):
            self = try BackupPacks(Set(needed.compactMap(backup.state.contents.pack)), from: backup.copy)
        }
    }
}
