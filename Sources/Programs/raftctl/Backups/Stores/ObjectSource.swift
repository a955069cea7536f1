import Backups
import Glibc
import Storage

/// An object of a repository. An error while it is read concerns only this object.
final class ObjectSource: ByteSource {
    private let file: Result<FileSource, any Error>
    private let name: String
    private let folder: Folder

    /// - Returns: `nil` if the file does not exist.
    init?(_ path: String, _ name: String, in folder: Folder) {
        file = Result { try FileSource(path) }
        if case .failure(let failure as DiskFailure) = file, failure.code == ENOENT { return nil }
        self.name = name
        self.folder = folder
    }

    /// An object that could not be downloaded.
    init(unreadable name: String, in folder: Folder, because cause: String) {
        file = .failure(BackupFailure(cause))
        self.name = name
        self.folder = folder
    }

    func next() throws -> [UInt8]? { try access { try $0.next() } }
    func rewind() throws { try access { try $0.rewind() } }

    private func access<Value>(_ body: (FileSource) throws -> Value) throws -> Value {
        do { return try body(try file.get()) } catch {
            throw DamagedObject(folder, name, .unreadable, cause: "\(error)")
        }
    }
}
