import Backups
import Bytes
import Storage

/// A repository on an rclone remote. Objects pass through a temporary folder in batches, of which at most two exist at
/// a time.
final class RcloneStore: ObjectStore {
    /// Up to this many chunks, each batch of a download lists them all. Above, it looks up each of its objects, which
    /// deadlocks rclone before 1.63 if many lookups fail.
    private static let maximumListedChunks: Int = 20_000

    private let remote: RepositoryLocation
    private let stallSeconds: Int
    private lazy var staging: Result<StagingFolder, any Error> = Result { try StagingFolder.temporary() }
    private var bucketExists: Bool = false
    private var filling: Batch?
    private var uploading: (batch: Batch, command: Rclone)?

    init(_ remote: RepositoryLocation, stallSeconds: Int) {
        self.remote = remote
        self.stallSeconds = stallSeconds
    }

    /// rclone must end before its files are removed.
    deinit { uploading = nil }

    var location: String { remote.description }

    func list(_ folder: Folder) throws -> Listing {
        let command: Rclone = try start(["lsf", "--files-only", "--format=sp"], [remote.path(of: folder)], to: "list")
        guard let output = try command.wait(allowsMissing: true) else { return [:] }
        bucketExists = true
        var listing: Listing = [:]
        for line in String(decoding: output, as: UTF8.self).utf8.split(separator: 0x0A) {
            guard let end = line.firstIndex(of: UInt8(ascii: ";")) else { continue }
            // A backend that does not know a size reports -1.
            listing[String(Substring(line[end...].dropFirst()))] = UInt64(Substring(line[..<end])) ?? 0
        }
        return listing
    }

    func checkIsEmpty() throws {
        // With a wrong password, crypt hides all names.
        if try backendDescription().hasPrefix("Encrypted") {
            throw BackupFailure(
                "nothing in \(location) can be decrypted as a backup: check the encryption password, the salt and the path"
            )
        }
        guard try bucketExists || start(["lsf"], [remote.root], to: "list").wait(allowsMissing: true) != nil else {
            throw BackupFailure("the repository \(location) does not exist: check the bucket and the path")
        }
    }

    func newObject() throws -> any PendingObject {
        try StagedObject(in: staging.get()) { [self] file, name, folder in
            try file.flush()
            try start(
                ["copyto", "--no-check-dest"], [file.path, "\(remote.path(of: folder))/\(name)"], to: "write to"
            ).wait()
        }
    }

    func putChunk(_ bytes: [UInt8], as name: String) throws {
        if filling == nil { filling = try Batch(in: staging.get()) }
        try filling?.write(bytes, as: name, isDurable: false)
        if filling?.isFull == true { try startUpload() }
    }

    func flushChunks() throws {
        try startUpload()
        try finishUpload()
    }

    func read(_ objects: Listing, in folder: Folder, _ body: (String, (any ByteSource)?) throws -> Void) throws {
        // The log has too many objects to list for each batch.
        let isLog: Bool = folder == .log || folder == .bundles
        let lists =
            try objects.count > 16 && !isLog && (folder != .chunks || list(folder).count <= Self.maximumListedChunks)
        var remaining: ArraySlice<(key: String, value: UInt64)> = ArraySlice(objects)
        func startNext() throws -> (batch: Batch, command: Rclone)? {
            guard !remaining.isEmpty else { return nil }
            var batch: Batch = try Batch(in: staging.get())
            while !batch.isFull, let (name, size) = remaining.popFirst() { batch.add(name, size: size) }
            return (batch, try download(batch.names, in: folder, to: batch, lists: lists))
        }
        var next = try startNext()
        while let (batch, command) = next {
            let unreadable: [String: String] = try finishDownload(command, of: batch, in: folder)
            next = try startNext()
            for name in batch.names {
                let failed = unreadable[name].map { ObjectSource(unreadable: name, in: folder, because: $0) }
                try body(name, failed ?? ObjectSource("\(batch.folder)/\(name)", name, in: folder))
            }
            try PrivateFolder.remove(batch.folder)
        }
    }

    func remove(_ names: [String], in folder: Folder) throws {
        guard !names.isEmpty else { return }
        try start(["delete"] + (try only(names)), [remote.path(of: folder)], to: "delete from").wait(
            allowsMissing: true)
    }

    /// Aborts multipart uploads that are older than a day. Only snapshots are large enough for those.
    func discardHiddenUploads() {
        // Only on S3: the same command of the B2 backend also deletes old versions of objects.
        // discarded: the next prune tries again
        guard (try? backendDescription())?.hasPrefix("S3 bucket") == true else { return }
        // discarded: the credentials may not allow it
        _ = try? start(["backend", "cleanup", "--retries=1"], [remote.path(of: .snapshots)], to: "clean up").wait()
    }

    private func backendDescription() throws -> String {
        let features = try start(["backend", "features"], [remote.root], to: "list").wait()
        return JSONObject(reading: features ?? [])?["String"]?.string ?? ""
    }

    private func startUpload() throws {
        try finishUpload()
        guard let batch = filling.take() else { return }
        uploading = (batch, try upload(batch))
    }

    private func upload(_ batch: Batch) throws -> Rclone {
        try start(
            ["copy", "--no-check-dest", "--no-traverse"], [batch.folder, remote.path(of: .chunks)], to: "write to")
    }

    private func finishUpload() throws {
        guard let (batch, command) = uploading.take() else { return }
        do {
            try command.wait()
        } catch  where command.end == .abandoned {
            // It was stopped before its own retry.
            try upload(batch).wait()
        }
        try PrivateFolder.remove(batch.folder)
    }

    private func download(_ names: [String], in folder: Folder, to batch: Batch, lists: Bool) throws -> Rclone {
        // raftctl checks the digests itself, and must see a corrupt object to name it.
        var options = ["copy", "--ignore-checksum", "--use-server-modtime", "--retries=1"] + (try only(names))
        if !lists { options.append("--no-traverse") }
        // rclone's retries of all objects share one backoff, so the first error would appear only after minutes.
        if names.count > 1 { options.append("--low-level-retries=1") }
        // Choosing a temporary name can cost a request for each object.
        return try start(
            options, [remote.path(of: folder), batch.folder], to: "read from", variables: ["RCLONE_INPLACE": "true"])
    }

    /// Waits for a download, and retries its failed objects. An object that cannot be decrypted becomes an empty file.
    /// - Returns: the reason for each object that is unreadable although the store works.
    private func finishDownload(_ first: Rclone, of batch: Batch, in folder: Folder) throws -> [String: String] {
        var state = BatchDownload(batch)
        var command: Rclone = first
        while true {
            var failure: (any Error)?
            do { try command.wait(allowsMissing: true) } catch { failure = error }
            if let failure, command.end == .stalled { throw failure }
            if failure == nil, state.downloaded.count == batch.names.count, command.objectErrors.isEmpty { return [:] }
            let errors: String = command.objectErrors.values.joined(separator: "\n")
            if Rclone.fullDisks.contains(where: { errors.contains($0) }) {
                throw BackupFailure(
                    "cannot read from \(location): there is no space in \(StagingFolder.temporaryDirectory). Free some, or set TMPDIR"
                )
            }
            // A failed lookup can look like a missing object, so the listing decides. It fails if the store is down.
            try state.record(command, failure: failure, listing: try list(folder))
            if let failure, command.end == .abandoned {
                if folder == .chunks, let intact = state.downloaded.first {
                    try checkIsReadable(intact, in: folder)
                } else if state.errors.count >= Rclone.maximumFailures * (folder == .chunks ? 4 : 2) {
                    throw failure
                }
            }
            guard !state.pending.isEmpty else { return try state.finish() }
            command = try download(state.pending, in: folder, to: batch, lists: true)
        }
    }

    /// Distinguishes many lost objects from an outage, by an object that was readable before.
    private func checkIsReadable(_ name: String, in folder: Folder) throws {
        let batch: Batch = try Batch(in: staging.get())
        try download([name], in: folder, to: batch, lists: false).wait()
        try PrivateFolder.remove(batch.folder)
    }

    /// The options that restrict a command to these objects.
    private func only(_ names: [String]) throws -> [String] {
        let file: FileSink = try FileSink(staging.get().newPath())
        try file.append(Array(names.joined(separator: "\n").utf8))
        try file.flush()
        return ["--files-from-raw", file.path]
    }

    private func start(_ command: [String], _ paths: [String], to action: String, variables: [String: String] = [:])
        throws -> Rclone
    {
        try Rclone(
            command + ["--"] + paths, to: action, remote, stallSeconds: stallSeconds, bucketExists: bucketExists,
            variables: variables)
    }
}
