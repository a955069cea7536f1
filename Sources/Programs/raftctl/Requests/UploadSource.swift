import Bytes
import Glibc

/// A file or a pipe that is read piece by piece. The last piece of a file is withheld if the bytes that were sent have
/// changed meanwhile, so that the server discards the upload. Growth alone is no change.
final class UploadSource {
    private static let pieceBytes: Int = 256 << 10
    /// File systems have coarse timestamps, and one long write sets them only once. So the times of a file that is
    /// younger than this prove nothing.
    private static let settlingSeconds: Int = 10

    /// In bytes; `nil` if it is not known beforehand.
    let size: Int?
    private(set) var failure: ToolFailure?
    private let name: String
    private let descriptor: Int32
    /// Its first offset; negative for a pipe.
    private let start: off_t
    private let opened: stat
    private let isRecent: Bool
    private var offset = 0
    private var checksum = CRC32C()

    init(_ path: String) throws(ToolFailure) {
        name = path == "-" ? "standard input" : path
        descriptor = path == "-" ? dup(STDIN_FILENO) : open(StandardIO.resolved(path), O_RDONLY | O_CLOEXEC)
        var status = stat()
        guard descriptor >= 0, fstat(descriptor, &status) == 0 else {
            throw ToolFailure("cannot open \(name): \(String(cString: strerror(errno)))")
        }
        start = lseek(descriptor, 0, SEEK_CUR)
        size = status.st_mode & S_IFMT == S_IFREG && status.st_size > start ? status.st_size - start : nil
        opened = status
        isRecent = time(nil) - status.st_mtim.tv_sec < UploadSource.settlingSeconds
    }

    deinit { close(descriptor) }

    /// - Returns: false if what was read cannot be read again.
    func rewind() -> Bool {
        defer { (offset, checksum) = (0, CRC32C()) }
        return offset == 0 || start >= 0 && lseek(descriptor, start, SEEK_SET) == start
    }

    /// The next bytes: none at the end, `nil` after a failure.
    func next() -> [UInt8]? {
        // The server may have committed by now, so nothing may fail any more.
        guard offset != size else { return [] }
        do throws(ToolFailure) {
            let bytes = try readPiece(atMost: (size ?? .max) - offset)
            offset += bytes.count
            checksum.update(bytes)
            if bytes.isEmpty || offset == size, try hasChanged() {
                throw ToolFailure(
                    "\(name) changed during the upload. The heap was not written: retry when the file is complete")
            }
            StandardIO.progress("\(offset >> 20) MiB sent")
            return bytes
        } catch {
            failure = error
            return nil
        }
    }

    /// - Precondition: the file was read to its end.
    private func hasChanged() throws(ToolFailure) -> Bool {
        guard opened.st_mode & S_IFMT == S_IFREG else { return false }
        var now = stat()
        guard fstat(descriptor, &now) == 0 else { throw readFailure }
        guard now.st_size >= opened.st_size, offset == size ?? offset else { return true }
        // Files in /proc have no size, and other contents at each read.
        guard let size else { return false }
        let hasGrown: Bool = now.st_size > opened.st_size
        guard hasGrown || now.st_mtim.isEqual(to: opened.st_mtim) else { return true }
        // The change time also moves when another file is renamed over this one, which is harmless.
        guard hasGrown || isRecent || !now.st_ctim.isEqual(to: opened.st_ctim) else { return false }
        guard lseek(descriptor, start, SEEK_SET) == start else { throw readFailure }
        var (again, left): (CRC32C, Int) = (CRC32C(), size)
        while left > 0 {
            let bytes = try readPiece(atMost: left)
            guard !bytes.isEmpty else { return true }
            again.update(bytes)
            left -= bytes.count
        }
        return again.value != checksum.value
    }

    private func readPiece(atMost limit: Int) throws(ToolFailure) -> [UInt8] {
        let wanted = min(UploadSource.pieceBytes, limit)
        var count = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: wanted) { buffer, filled in
            repeat { count = read(descriptor, buffer.baseAddress, wanted) } while count < 0 && errno == EINTR
            filled = max(0, count)
        }
        guard count >= 0 else { throw readFailure }
        return bytes
    }

    private var readFailure: ToolFailure {
        ToolFailure("cannot read \(name): \(String(cString: strerror(errno))). Nothing was changed")
    }
}

extension timespec {
    fileprivate func isEqual(to other: timespec) -> Bool { tv_sec == other.tv_sec && tv_nsec == other.tv_nsec }
}
