import Backups
import Storage

/// A repository on an rclone remote. Objects pass through a temporary folder in batches, of which at most two exist at
/// a time.
final class RcloneStore: ObjectStore {
    private let remote: RepositoryLocation
    private let staging: StagingFolder
    private var filling: Batch?
    private var uploading: (batch: Batch, command: Rclone)?

    init(_ remote: RepositoryLocation) throws {
        self.remote = remote
        // Not /tmp, which is often in memory.
        staging = try StagingFolder(
            in: StandardIO.variable("TMPDIR") ?? (StandardIO.exists("/var/tmp") ? "/var/tmp" : "/tmp"))
    }

    var location: String { remote.description }

    func list(_ folder: Folder) throws -> Listing {
        let command: Rclone = try start(["lsf", "--files-only", "--format=sp"], [remote.path(of: folder)], to: "list")
        var listing: Listing = [:]
        for line in String(decoding: try command.wait(allowsMissing: true), as: UTF8.self).utf8.split(separator: 0x0A) {
            guard let end = line.firstIndex(of: UInt8(ascii: ";")) else { continue }
            // A backend that does not know a size reports -1.
            listing[String(Substring(line[end...].dropFirst()))] = UInt64(Substring(line[..<end])) ?? 0
        }
        return listing
    }

    func newObject() throws -> any PendingObject {
        try StagedObject(in: staging) { [self] file, name, folder in
            let path: String = "\(remote.path(of: folder))/\(name)"
            // Some backends show a file while it is written.
            let first: String = folder == .backups ? path + Repository.partialSuffix : path
            try start(["copyto", "--no-check-dest"], [file.path, first], to: "write to").wait()
            if first != path { try start(["moveto", "--no-check-dest"], [first, path], to: "write to").wait() }
        }
    }

    func putChunk(_ bytes: [UInt8], as name: String) throws {
        if filling == nil { filling = try Batch(in: staging) }
        try filling?.write(bytes, as: name)
        if filling?.isFull == true { try startUpload() }
    }

    func flushChunks() throws {
        try startUpload()
        try finishUpload()
    }

    func read(_ objects: Listing, in folder: Folder, _ body: (String, (any ByteSource)?) throws -> Void) throws {
        var remaining: ArraySlice<(key: String, value: UInt64)> = ArraySlice(objects)
        var next: (batch: Batch, command: Rclone)? = try startDownload(&remaining, in: folder)
        while let (batch, command) = next {
            try command.wait(allowsMissing: true)
            next = try startDownload(&remaining, in: folder)
            for name in batch.names { try body(name, try FileSource.existing("\(batch.folder)/\(name)")) }
            try PrivateFolder.remove(batch.folder)
        }
    }

    func remove(_ names: [String], in folder: Folder) throws {
        guard !names.isEmpty else { return }
        try start(["delete"] + (try only(names)), [remote.path(of: folder)], to: "delete from").wait(
            allowsMissing: true)
    }

    private func startUpload() throws {
        try finishUpload()
        guard let batch = filling.take() else { return }
        let options: [String] = ["copy", "--no-check-dest", "--no-traverse"]
        uploading = (batch, try start(options, [batch.folder, remote.path(of: .chunks)], to: "write to"))
    }

    private func finishUpload() throws {
        guard let (batch, command) = uploading.take() else { return }
        try command.wait()
        try PrivateFolder.remove(batch.folder)
    }

    /// Starts to download the next batch; `nil` if no objects remain.
    private func startDownload(_ objects: inout ArraySlice<(key: String, value: UInt64)>, in folder: Folder) throws
        -> (batch: Batch, command: Rclone)?
    {
        guard !objects.isEmpty else { return nil }
        var batch: Batch = try Batch(in: staging)
        while !batch.isFull, let (name, size) = objects.popFirst() { batch.add(name, size: size) }
        // raftctl checks the digests itself, and must see a corrupt object to name it.
        let options: [String] = ["copy", "--ignore-checksum"] + (try only(batch.names))
        return (batch, try start(options, [remote.path(of: folder), batch.folder], to: "read from"))
    }

    /// The options that restrict a command to these objects.
    private func only(_ names: [String]) throws -> [String] {
        let file: FileSink = try FileSink(staging.newPath())
        try file.append(Array(names.joined(separator: "\n").utf8))
        return ["--no-traverse", "--files-from-raw", file.path]
    }

    private func start(_ command: [String], _ paths: [String], to action: String) throws -> Rclone {
        try Rclone(command + ["--"] + paths, to: action, remote, staging)
    }
}
