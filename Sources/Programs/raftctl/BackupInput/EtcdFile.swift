import EtcdImport
import Glibc
import Storage
import TLS

/// A snapshot from `etcdctl snapshot save`, or the `db` file of a stopped etcd member.
struct EtcdFile {
    let path: String
    /// True if the file ends with the SHA-256 that etcd appends to a snapshot.
    var isSnapshot: Bool { size % 512 == SHA256.length }
    private let size: Int
    private let file: OpenFile

    /// - Returns: `nil` for anything but a regular file in etcd's format. A pipe is not read.
    init?(_ path: String) throws {
        var status: stat = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        self.path = path
        size = status.st_size
        file = try OpenFile(path, fullPath: path, flags: O_RDONLY)
        guard try BoltFile.isRecognized(read) else { return nil }
    }

    /// Opens the database and runs `body`, which must write nothing: a snapshot's digest is checked meanwhile. No etcd can
    /// start on the file.
    /// - Throws: ``ToolFailure`` if the file is in use or corrupt.
    func withDatabase<Value>(_ body: (EtcdDatabase) throws -> Value) throws -> Value {
        guard flock(file.descriptor, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
            throw ToolFailure("\(path) is in use: stop etcd first, or take a snapshot with `etcdctl snapshot save`")
        }
        do {
            var digest: Result<Void, any Error> = .success(())
            let checker: BackgroundThread? =
                isSnapshot ? try BackgroundThread { digest = Result(catching: checkDigest) } : nil
            let value: Result<Value, any Error> = Result { try body(try database()) }
            checker?.join()
            // A wrong digest explains any other failure.
            try digest.get()
            return try value.get()
        } catch ImportFailure.corrupt(let reason) {
            throw ToolFailure("\(path) is corrupt or truncated: \(reason). Use another snapshot or another member's db")
        }
    }

    /// Reads the WAL beside a file that is still at `member/snap/db`.
    /// - Returns: `nil` if there is none.
    func writeAheadLog(after index: UInt64) throws -> WriteAheadLog? {
        let folder: String = PrivateFolder.parent(of: path) + "/../wal"
        guard !isSnapshot, path.split(separator: "/").last == "db", StandardIO.exists(folder) else { return nil }
        // A name is SEQUENCE-FIRSTINDEX.wal, both hexadecimal.
        let names: [String] = try PrivateFolder.names(in: folder).filter { $0.hasSuffix(".wal") }.sorted()
        let first: Int? = names.lastIndex { UInt64($0.dropLast(4).suffix(16), radix: 16) ?? .max <= index }
        var log: WriteAheadLog = WriteAheadLog(after: index)
        for name in names.dropFirst(first ?? 0) {
            log.add(file: try StandardIO.read(file: "\(folder)/\(name)", limit: .max))
        }
        return log
    }

    private func database() throws -> EtcdDatabase {
        let bolt: BoltFile = try BoltFile(size: isSnapshot ? size - SHA256.length : size, read: read)
        guard isSnapshot || size.isMultiple(of: 512) else { throw ImportFailure.corrupt("it ends within a page") }
        return try EtcdDatabase(bolt)
    }

    private func checkDigest() throws {
        let end: Int = size - SHA256.length
        let hasher: SHA256.Hasher = SHA256.Hasher()
        for offset in stride(from: 0, to: end, by: 1 << 20) { hasher.add(try read(offset, min(1 << 20, end - offset))) }
        guard try hasher.finish() == read(end, SHA256.length) else {
            throw ImportFailure.corrupt("the SHA-256 at its end does not match")
        }
    }

    private func read(_ offset: Int, _ count: Int) throws -> [UInt8] {
        try FileReader.bytes(of: file, offset: UInt64(offset), count: count, path: path)
    }
}
