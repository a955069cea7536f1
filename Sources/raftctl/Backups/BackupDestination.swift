import Backups
import Bytes
import Console
import Glibc
import Raft
import StateMachine
import Storage

/// The cluster, as a backup reads it.
struct BackupSource {
    let client: ClusterClient
    /// Called between the snapshot and the contents.
    let onSnapshot: (SnapshotOutline) throws -> Void

    func snapshot(into sink: any ByteSink) throws -> ReceivedSnapshot {
        let snapshot: ReceivedSnapshot = try client.snapshot(into: sink)
        try onSnapshot(snapshot.outline)
        return snapshot
    }
}

/// The result of a backup.
struct BackupReport {
    let outline: SnapshotOutline
    /// For the cluster's record; it has no credentials.
    let location: String
    /// Of the snapshot and the contents that the backup has, in bytes.
    let size: UInt64
    /// False if heap contents were left out.
    let isComplete: Bool
    var lines: [String]
    var fields: JSONObject

    func print(as format: OutputFormat) {
        var document: JSONObject = fields
        document["revision"] = JSONValue(outline.revision)
        document["keys"] = JSONValue(UInt64(outline.keyCount))
        document["heaps"] = JSONValue(UInt64(outline.heapCount))
        document["size"] = JSONValue(size)
        document["complete"] = .bool(isComplete)
        Console.say(format == .json ? JSONValue.object(document).text : lines.joined(separator: "\n"))
    }
}

protocol BackupDestination {
    /// Writes a backup, which does not become visible if this throws.
    func write(from source: BackupSource) throws -> BackupReport
    /// The work that follows a recorded backup.
    func finish(_ report: inout BackupReport) throws
    /// Decides whether a scheduled backup is due when the cluster cannot.
    func hasBackup(youngerThan seconds: UInt64, _ client: ClusterClient) throws -> Bool
}

struct RepositoryDestination: BackupDestination {
    private let repository: Repository
    private let retention: Retention?

    init(_ repository: Repository, retention: Retention?) {
        self.repository = repository
        self.retention = retention
    }

    func write(from source: BackupSource) throws -> BackupReport {
        var received: SnapshotOutline?
        var outline: SnapshotOutline {
            guard let received else { preconditionFailure("the snapshot precedes the contents") }
            return received
        }
        let (manifest, uploaded) = try repository.backUp { sink in
            let snapshot: ReceivedSnapshot = try source.snapshot(into: sink)
            received = snapshot.outline
            return snapshot
        } fetch: { chunks, body in
            try source.client.download(chunks, of: outline, body)
        }
        var fields: JSONObject = manifest.id.fields
        fields["repository"] = .string(repository.location)
        fields["new_contents_bytes"] = JSONValue(uploaded)
        let line: String = """
            backup \(manifest.id.short) is in \(repository.location): \(manifest.summary); \(Printable.size(uploaded)) of contents were new
            """
        let isLocal: Bool = !repository.location.contains(":")
        return BackupReport(
            outline: outline, location: isLocal ? describeLocal(repository.location) : repository.location,
            size: manifest.size,
            isComplete: true, lines: [line], fields: fields)
    }

    func finish(_ report: inout BackupReport) throws {
        guard let retention else { return }
        let own = BackupSelection(cluster: report.outline.clusterID.description)
        defer { StandardIO.endProgress() }
        do {
            let result: PruneResult = try repository.prune(retention, of: own, now: Moment.unixMilliseconds)
            report.lines.append(result.summary(isDryRun: false))
            report.fields["pruned"] = .object(result.fields)
        } catch {
            throw ToolFailure("the backup is complete, but pruning failed: \(error)")
        }
    }

    func hasBackup(youngerThan seconds: UInt64, _ client: ClusterClient) throws -> Bool {
        let (now, cluster) = (Moment.unixMilliseconds, try client.status().document["cluster_id"]?.string)
        return try repository.completeBackups().contains {
            $0.cluster.description == cluster && $0.time <= now && now - $0.time < seconds * 1000
        }
    }
}

/// A file or standard output.
final class FileDestination: BackupDestination {
    private let path: String
    /// `nil` for standard output.
    private let file: NewFile?
    private let folder: ChunkFolder?
    private let omitsContents: Bool

    init(_ path: String, contents: String?, omitsContents: Bool) throws {
        let path: String = StandardIO.resolved(path)
        let contents: String? = contents.map(StandardIO.resolved)
        if let contents { try PrivateFolder.makeAll(contents) }
        self.path = path
        self.omitsContents = omitsContents
        folder = try contents.map(ChunkFolder.init)
        file = path == "-" ? nil : try NewFile(path)
    }

    deinit { file?.discard() }

    func write(from source: BackupSource) throws -> BackupReport {
        let sink: any ByteSink = file ?? StandardOutputSink()
        let snapshot: ReceivedSnapshot = try source.snapshot(into: sink)
        let outline: SnapshotOutline = snapshot.outline
        let chunks: [Chunk] = omitsContents ? [] : outline.chunks()
        var copied: UInt64 = 0
        if let folder {
            copied = try copy(chunks.filter { !folder.hasIntact($0) }, of: outline, source) {
                try folder.write($1, as: $0)
            }
            try folder.sync()
            try sink.append(snapshot.endFrame)
        } else {
            try sink.append((chunks.isEmpty ? [] : BackupFraming.contentsMarker) + snapshot.endFrame)
            copied = try copy(chunks, of: outline, source) { try sink.append($1) }
        }
        try file?.finish()

        let heaps: String = ShownText.count(outline.heapCount, "heap")
        let isComplete: Bool = !omitsContents || outline.heapCount == 0
        var lines: [String] = [
            "\(ShownText.count(outline.keyCount, "key")) at revision \(outline.revision) \(outline.keyCount == 1 ? "is" : "are") in \(path)"
        ]
        if let folder {
            lines.append(
                "the contents of \(heaps) are in \(folder.path); \(Printable.size(copied)) were new")
        } else if !chunks.isEmpty {
            lines.append("it includes the contents of \(heaps), \(Printable.size(copied))")
        }
        if !isComplete { Console.complain("the contents of \(heaps) are not in this backup (--without-contents)") }
        var fields = JSONObject()
        fields["file"] = .string(path)
        fields["new_contents_bytes"] = omitsContents ? nil : JSONValue(copied)
        return BackupReport(
            outline: outline, location: file == nil ? "standard output on \(hostName)" : describeLocal(path),
            size: chunks.reduce(snapshot.size) { $0 + UInt64($1.size) }, isComplete: isComplete, lines: lines,
            fields: fields)
    }

    func finish(_: inout BackupReport) {}

    func hasBackup(youngerThan _: UInt64, _: ClusterClient) -> Bool { false }

    /// - Returns: the size of the chunks, in bytes.
    private func copy(
        _ chunks: [Chunk], of outline: SnapshotOutline, _ source: BackupSource, _ write: (Chunk, [UInt8]) throws -> Void
    ) throws -> UInt64 {
        let total: String = Printable.size(chunks.reduce(0) { $0 + UInt64($1.size) })
        var done: UInt64 = 0
        try source.client.download(chunks, of: outline) { chunk, bytes in
            try write(chunk, bytes)
            done += UInt64(bytes.count)
            StandardIO.progress("\(Printable.size(done)) of \(total) copied")
        }
        return done
    }
}

private final class StandardOutputSink: ByteSink {
    private var hasBegun: Bool = false

    func clear() throws {
        if hasBegun { throw ToolFailure("the backup was interrupted: discard the incomplete data on standard output") }
    }

    func append(_ bytes: [UInt8]) {
        hasBegun = true
        Console.write(bytes)
    }
}

extension ChunkFolder {
    /// The verified bytes of a chunk; `nil` if its file is missing, unreadable or corrupt.
    func intactBytes(of chunk: Chunk) -> [UInt8]? {
        // discarded: an unreadable file counts as corrupt
        guard has(chunk), let bytes = try? read(chunk), chunk.matches(bytes) else { return nil }
        return bytes
    }

    /// Names a corrupt file on stderr.
    fileprivate func hasIntact(_ chunk: Chunk) -> Bool {
        if intactBytes(of: chunk) != nil { return true }
        if has(chunk) { Console.complain("\(path)/\(chunk.id) is corrupt and will be copied again: check that disk") }
        return false
    }
}

/// An existing path in a form that is meaningful on other machines.
private func describeLocal(_ path: String) -> String {
    let absolute: UnsafeMutablePointer<CChar>? = realpath(path, nil)
    defer { free(absolute) }
    return "\(absolute.map { String(cString: $0) } ?? path) on \(hostName)"
}

private var hostName: String {
    var name: [CChar] = Array(repeating: 0, count: 256)
    gethostname(&name, name.count - 1)
    return String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
}
