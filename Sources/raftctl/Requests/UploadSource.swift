import Glibc

/// A file or a pipe that is read piece by piece.
final class UploadSource {
    /// In bytes; `nil` if it is not known beforehand.
    let size: Int?
    private(set) var failure: ToolFailure?
    private let name: String
    private let descriptor: Int32
    /// Its first offset; negative for a pipe.
    private let start: off_t
    private var offset = 0

    init(_ path: String) throws(ToolFailure) {
        name = path == "-" ? "standard input" : path
        descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        var status = stat()
        guard descriptor >= 0, fstat(descriptor, &status) == 0 else {
            throw ToolFailure("cannot open \(name): \(String(cString: strerror(errno)))")
        }
        start = lseek(descriptor, 0, SEEK_CUR)
        size = status.st_mode & S_IFMT == S_IFREG && status.st_size > start ? status.st_size - start : nil
    }

    deinit { close(descriptor) }

    /// - Returns: false if what was read cannot be read again.
    func rewind() -> Bool {
        defer { offset = 0 }
        return offset == 0 || start >= 0 && lseek(descriptor, start, SEEK_SET) == start
    }

    /// The next bytes: none at the end, `nil` after a failure.
    func next() -> [UInt8]? {
        let wanted = min(256 << 10, (size ?? .max) - offset)
        var count = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: wanted) { buffer, filled in
            repeat { count = read(descriptor, buffer.baseAddress, wanted) } while count < 0 && errno == EINTR
            filled = max(0, count)
        }
        guard count > 0 || count == 0 && offset == size ?? offset else {
            let reason = count < 0 ? String(cString: strerror(errno)) : "it has become shorter meanwhile"
            failure = ToolFailure("cannot read \(name): \(reason). Nothing was changed")
            return nil
        }
        offset += count
        StandardIO.progress("\(offset >> 20) MiB sent")
        return bytes
    }
}
