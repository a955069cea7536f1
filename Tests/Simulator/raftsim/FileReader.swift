import Glibc

/// Reads files for commands that have no access to them.
enum FileReader {
    private static let pieceSize = 1 << 20

    /// The reason why a file cannot be read.
    struct Failure: Error, CustomStringConvertible {
        let description: String

        /// The failure of the last system call.
        init(_ what: String) { description = "\(what): \(String(cString: strerror(errno)))" }
    }

    /// Passes the contents of the file at `path` to `take`, in pieces.
    static func read(_ path: String, _ take: ([UInt8]) throws -> Void) throws {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw Failure("cannot be opened") }
        // Nothing was written, so an error of `close` does not matter.
        defer { close(descriptor) }
        while true {
            let piece = try [UInt8](unsafeUninitializedCapacity: pieceSize) { buffer, count in
                let size = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
                guard size >= 0 else { throw Failure("cannot be read") }
                count = size
            }
            if piece.isEmpty { return }
            try take(piece)
        }
    }
}
