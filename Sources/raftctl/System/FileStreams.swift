import Backups
import Glibc
import Storage

/// Reads a file or standard input from start to end.
final class FileSource: ByteSource {
    private let file: OpenFile?
    private let name: String

    init(_ path: String) throws(DiskFailure) {
        file = try OpenFile(path, fullPath: path, flags: O_RDONLY)
        name = path
    }

    /// Standard input.
    init() {
        file = nil
        name = "standard input"
    }

    /// - Returns: `nil` if the file does not exist.
    static func existing(_ path: String) throws(DiskFailure) -> FileSource? {
        do {
            return try FileSource(path)
        } catch {
            guard error.code == ENOENT else { throw error }
            return nil
        }
    }

    func next() throws -> [UInt8]? {
        let piece: [UInt8] = try [UInt8](unsafeUninitializedCapacity: 256 << 10) { buffer, count in
            var result: Int
            repeat {
                result = read(file?.descriptor ?? STDIN_FILENO, buffer.baseAddress, buffer.count)
            } while result < 0 && errno == EINTR
            guard result >= 0 else { throw DiskFailure(operation: "read", path: name, code: errno) }
            count = result
        }
        return piece.isEmpty ? nil : piece
    }
}

/// Writes a new file that only its owner can read.
final class FileSink: ByteSink {
    let path: String
    let file: OpenFile

    init(_ path: String) throws(DiskFailure) {
        self.path = path
        file = try OpenFile(path, fullPath: path, flags: O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, mode: 0o600)
    }

    func clear() throws(DiskFailure) {
        guard ftruncate(file.descriptor, 0) == 0, lseek(file.descriptor, 0, SEEK_SET) == 0 else {
            throw DiskFailure(operation: "truncate", path: path, code: errno)
        }
    }

    func append(_ bytes: [UInt8]) throws(DiskFailure) {
        var rest: ArraySlice<UInt8> = bytes[...]
        while !rest.isEmpty {
            let count: Int = rest.withUnsafeBytes { write(file.descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw DiskFailure(operation: "write", path: path, code: errno) }
            rest = rest.dropFirst(count)
        }
    }

    func sync() throws(DiskFailure) {
        guard fsync(file.descriptor) == 0 else { throw DiskFailure(operation: "sync", path: path, code: errno) }
    }
}
