import Backups
import Console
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

    /// - Parameter argument: a path as the user gave it; `-` for standard input.
    static func open(_ argument: String) throws(DiskFailure) -> FileSource {
        argument == "-" ? FileSource() : try FileSource(StandardIO.resolved(argument))
    }

    /// False for a pipe or a terminal, and once reading has begun.
    var isAtStartOfFile: Bool { isatty(descriptor) == 0 && lseek(descriptor, 0, SEEK_CUR) == 0 }

    private var descriptor: Int32 { file?.descriptor ?? STDIN_FILENO }

    func rewind() throws {
        guard lseek(descriptor, 0, SEEK_SET) == 0 else { throw DiskFailure(operation: "seek", path: name, code: errno) }
    }

    /// Reads without moving the position; less only at the end of the file.
    func read(_ range: Range<Int>, after offset: UInt64) throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: range.count) { buffer, count in
            let result = pread(descriptor, buffer.baseAddress, range.count, Int(offset) + range.lowerBound)
            guard result >= 0 else { throw DiskFailure(operation: "read", path: name, code: errno) }
            count = result
        }
    }

    func next() throws -> [UInt8]? {
        let piece: [UInt8] = try [UInt8](unsafeUninitializedCapacity: 256 << 10) { buffer, count in
            var result: Int
            repeat {
                result = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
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

    /// Ends the writing, and makes the file durable.
    func sync() throws(DiskFailure) {
        guard fsync(file.descriptor) == 0 else { throw DiskFailure(operation: "sync", path: path, code: errno) }
        try flush()
    }

    /// Ends the writing. NFS and FUSE may report a failed write only at a close, which can be that of a duplicate.
    func flush() throws(DiskFailure) {
        guard close(dup(file.descriptor)) == 0 else { throw DiskFailure(operation: "close", path: path, code: errno) }
    }
}

/// Writes data to standard output. Unlike for text, a reader that closes the pipe is an error.
final class StandardOutputSink: ByteSink {
    private var hasBegun: Bool = false

    func clear() throws {
        if hasBegun { throw ToolFailure("the backup was interrupted: discard the incomplete data on standard output") }
    }

    func append(_ bytes: [UInt8]) throws {
        hasBegun = true
        let code = Console.write(bytes, to: STDOUT_FILENO)
        guard code == 0 else { throw Self.failure(code) }
    }

    /// Makes the data durable if standard output is a file.
    static func sync() throws {
        guard fsync(STDOUT_FILENO) == 0 || errno == EINVAL || errno == EROFS, close(dup(STDOUT_FILENO)) == 0 else {
            throw failure(errno)
        }
    }

    private static func failure(_ code: Int32) -> ToolFailure {
        ToolFailure("cannot write to standard output: \(String(cString: strerror(code)))")
    }
}
