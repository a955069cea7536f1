import Backups
import Glibc
import Storage

/// A repository in a local folder. An object gets its name only when it is durable.
final class FolderStore: ObjectStore {
    let location: String
    /// Created by the first write, so that a read-only repository can be read.
    private var staging: StagingFolder?
    private var batch: Batch?

    init(_ path: String) { location = path }

    func list(_ folder: Folder) throws -> Listing {
        guard try PrivateFolder.exists(path(folder)) else { return [:] }
        var listing: Listing = [:]
        for name in try PrivateFolder.names(in: path(folder)) {
            var status = stat()
            if stat(path(folder, name), &status) == 0 {
                listing[name] = UInt64(status.st_size)
            } else if errno != ENOENT {
                throw DiskFailure(operation: "stat", path: path(folder, name), code: errno)
            }
        }
        return listing
    }

    func newObject() throws -> any PendingObject {
        try StagedObject(in: try stagingFolder()) { [self] file, name, folder in
            try file.sync()
            try make(folder)
            try PrivateFolder.rename(file.path, to: path(folder, name))
            giveToOwner(path(folder, name))
        }
    }

    func putChunk(_ bytes: [UInt8], as name: String) throws {
        if batch == nil { batch = try Batch(in: try stagingFolder()) }
        try batch?.write(bytes, as: name, isDurable: true)
        if batch?.isFull == true { try flushChunks() }
    }

    func flushChunks() throws {
        guard let batch = batch.take() else { return }
        try make(.chunks)
        for name in batch.names {
            let target: String = path(.chunks, name)
            guard rename("\(batch.folder)/\(name)", target) == 0 else {
                throw DiskFailure(operation: "create", path: target, code: errno)
            }
            giveToOwner(target)
        }
        try PrivateFolder.sync(path(.chunks))
    }

    func read(_ objects: Listing, in folder: Folder, _ body: (String, (any ByteSource)?) throws -> Void) throws {
        for name in objects.keys { try body(name, ObjectSource(path(folder, name), name, in: folder)) }
    }

    func remove(_ names: [String], in folder: Folder) throws {
        guard !names.isEmpty, try PrivateFolder.exists(path(folder)) else { return }
        for name in names where unlink(path(folder, name)) != 0 && errno != ENOENT {
            throw DiskFailure(operation: "remove", path: path(folder, name), code: errno)
        }
        try PrivateFolder.sync(path(folder))
    }

    /// Creating a staging folder removes the abandoned ones.
    func discardHiddenUploads() {
        _ = try? stagingFolder()  // discarded: the next backup tries again
    }

    func checkIsEmpty() {}

    private func make(_ folder: Folder) throws {
        guard try !PrivateFolder.exists(path(folder)) else { return }
        try PrivateFolder.make(path(folder))
        giveToOwner(path(folder))
    }

    /// Root may write to the repository of the backup service, which must still be able to read all of it.
    private func giveToOwner(_ target: String) {
        // discarded: some file systems have no owners, or do not let root change them
        try? PrivateFolder.giveToOwnerOfParent(target)
    }

    private func stagingFolder() throws -> StagingFolder {
        let folder: StagingFolder = try staging ?? StagingFolder(in: location)
        staging = folder
        return folder
    }

    private func path(_ folder: Folder) -> String { "\(location)/\(folder)" }
    private func path(_ folder: Folder, _ name: String) -> String { "\(location)/\(folder)/\(name)" }
}
