import Backups
import Bytes
import Console
import DataFiles
import Glibc
import StateMachine
import Storage

/// A file or standard output.
final class FileDestination: BackupDestination {
    private let path: String
    /// `nil` for standard output.
    private let file: NewFile?
    private let folder: ChunkFolder?
    private let omitsContents: Bool
    private let acceptsPartial: Bool
    private var missing: Set<Chunk.ID> = []

    /// - Parameter acceptsPartial: false to give a partial backup another name than `path`.
    init(_ path: String, contents: String?, omitsContents: Bool, acceptsPartial: Bool) throws {
        let path: String = StandardIO.resolved(path)
        let contents: String? = contents.map(StandardIO.resolved)
        if let contents { try PrivateFolder.makeAll(contents) }
        self.path = path
        self.omitsContents = omitsContents
        self.acceptsPartial = acceptsPartial
        folder = try contents.map(ChunkFolder.init)
        file = path == "-" ? nil : try NewFile(path)
    }

    deinit { file?.discard() }

    func write(from source: BackupSource) throws -> BackupReport {
        let sink: any ByteSink = file ?? StandardOutputSink()
        let snapshot: ReceivedSnapshot = try source.snapshot(into: sink)
        let outline: SnapshotOutline = snapshot.outline
        let appendix: BackupFraming.Appendix = omitsContents ? .packs : .contents
        let chunks: [Chunk] = outline.chunks(appendix)
        var copied: UInt64 = 0
        if let folder {
            copied = try copy(chunks.filter { !folder.hasIntact($0) }, source) { chunk, bytes in
                if let bytes { try folder.writeDurably(bytes, as: chunk) }
            }
            try folder.sync()
            try sink.append(snapshot.endFrame)
        } else {
            try sink.append((chunks.isEmpty ? [] : appendix.marker) + snapshot.endFrame)
            copied = try copy(chunks, source) { try sink.append($1 ?? $0.placeholder) }
        }
        let path: String = missing.isEmpty || acceptsPartial || file == nil ? path : pathOfPartial
        if let file { try file.finish(as: path) } else { try StandardOutputSink.sync() }

        let loss = outline.loss(of: missing)
        let heaps: String = ShownText.count(outline.heapCount - loss.heaps.count, "heap")
        let stored =
            outline.packCount == 0
            ? "the contents of \(heaps)"
            : "the archived entries" + (outline.heapCount == 0 ? "" : " and the contents of \(heaps)")
        let isComplete: Bool = !omitsContents || outline.heapCount == 0
        // Scripts of earlier releases read these exact lines, so only a terminal gets the conversations.
        let conversations: String =
            isatty(STDOUT_FILENO) == 1 ? "\(ShownText.count(outline.sessionCount, "conversation")) and " : ""
        let verb: String = outline.keyCount == 1 && conversations.isEmpty ? "is" : "are"
        var lines: [String] = [
            "\(conversations)\(ShownText.count(outline.keyCount, "key")) at revision \(outline.revision) \(verb) in \(path)"
        ]
        if let folder {
            lines.append(
                "\(stored) are in \(folder.path); \(Printable.size(copied)) were new")
        } else if !chunks.isEmpty, !omitsContents {
            lines.append("it includes \(stored), \(Printable.size(copied))")
        }
        if !isComplete { Console.complain("the contents of \(heaps) are not in this backup (--without-contents)") }
        var fields = JSONObject()
        fields["file"] = .string(path)
        fields["new_contents_bytes"] = omitsContents ? nil : JSONValue(copied)
        return BackupReport(
            outline: outline, location: file == nil ? "standard output on \(hostName)" : describeLocal(path),
            size: chunks.reduce(snapshot.size) { $0 + UInt64($1.size) }, isComplete: isComplete && missing.isEmpty,
            loss: loss, lines: lines,
            fields: fields)
    }

    /// `FILE.incomplete`, or `FILE.2.incomplete` and so on if that exists.
    private var pathOfPartial: String {
        var name = "\(path).incomplete"
        var number = 1
        while StandardIO.exists(name) {
            number += 1
            name = "\(path).\(number).incomplete"
        }
        return name
    }

    /// - Returns: the bytes that were copied.
    private func copy(
        _ chunks: [Chunk], _ source: BackupSource, _ write: (Chunk, [UInt8]?) throws -> Void
    ) throws -> UInt64 {
        let total: String = Printable.size(chunks.reduce(0) { $0 + UInt64($1.size) })
        var done: UInt64 = 0
        try source.client.download(chunks) { chunk, bytes in
            try write(chunk, bytes)
            if let bytes { done += UInt64(bytes.count) } else { missing.insert(chunk.id) }
            StandardIO.progress("\(Printable.size(done)) of \(total) copied")
        }
        return done
    }
}

extension ChunkFolder {
    /// The verified bytes of a chunk; `nil` if its file is missing, unreadable or corrupt.
    func intactBytes(of chunk: Chunk) -> [UInt8]? {
        // discarded: an unreadable file counts as corrupt
        guard has(chunk), let bytes = try? read(chunk), chunk.matches(bytes) else { return nil }
        return bytes
    }

    /// Like `write`, but it also reports an error that appears only at fsync or close.
    func writeDurably(_ bytes: [UInt8], as chunk: Chunk) throws {
        let file = try FileSink("\(path)/new-\(UInt64.random(in: 0 ... .max))")
        defer { unlink(file.path) }
        try file.append(bytes)
        try file.sync()
        guard rename(file.path, "\(path)/\(chunk.id)") == 0 else {
            throw DiskFailure(operation: "create", path: "\(path)/\(chunk.id)", code: errno)
        }
    }

    /// Names a corrupt file on stderr.
    fileprivate func hasIntact(_ chunk: Chunk) -> Bool {
        if intactBytes(of: chunk) != nil { return true }
        if has(chunk) { Console.complain("\(path)/\(chunk.id) is corrupt and will be copied again: check that disk") }
        return false
    }
}
