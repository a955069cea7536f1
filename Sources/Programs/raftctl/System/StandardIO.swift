import Bytes
import Console
import Glibc
import HTTP
import PeerProtocol
import Startup
import Synchronization

/// Reads stdin and files, and writes values and progress.
enum StandardIO {
    /// The size limit of a value, in bytes: the highest `--max-value-size`.
    static let maximumValueSize: Int = PeerCodec.maximumFrameSize / 2
    /// The size limit of a request in JSON. The largest is a transaction of twice a value's size, saved as UTF-16.
    static let maximumRequestSize: Int = 4 * maximumValueSize + (1 << 20)
    /// The size limit of a file with certificates, a token or settings.
    static let maximumSettingsSize: Int = 16 << 20

    /// Writes bytes unchanged; on a terminal a line end is added if it is missing.
    static func emit(_ bytes: [UInt8]) {
        let needsEnd = isatty(STDOUT_FILENO) == 1 && bytes.last != UInt8(ascii: "\n")
        Console.write(needsEnd ? bytes + [UInt8(ascii: "\n")] : bytes)
    }

    /// Reads all of stdin.
    /// - Throws: as soon as it exceeds `limit` bytes.
    static func readInput(limit: Int) throws(ToolFailure) -> [UInt8] {
        try readAll(STDIN_FILENO, name: "standard input", limit: limit)
    }

    /// Reads the body of a request from a file, or from stdin if `path` is nil or `-`.
    static func readRequest(file path: String?) throws(ToolFailure) -> [UInt8] {
        if let path, path != "-" { return try readText(file: path, limit: maximumRequestSize) }
        let bytes = try readInput(limit: maximumRequestSize)
        return try text(of: "standard input") { () throws(SavedText.Failure) in try SavedText.utf8(bytes) }
    }

    /// Reads a file.
    /// - Throws: as soon as it exceeds `limit` bytes.
    static func read(file path: String, limit: Int = maximumSettingsSize) throws(ToolFailure) -> [UInt8] {
        let descriptor = open(resolved(path), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw ToolFailure("cannot open \(path): \(String(cString: strerror(errno)))") }
        defer { close(descriptor) }
        return try readAll(descriptor, name: path, limit: limit)
    }

    /// Reads a text file or a pipe, and returns UTF-8.
    static func readText(file path: String, limit: Int = maximumSettingsSize) throws(ToolFailure) -> [UInt8] {
        try text(of: path) { () throws(SavedText.Failure) in try TextFile.read(resolved(path), maximumSize: limit) }
    }

    static func readPEM(file path: String) throws(ToolFailure) -> [UInt8] {
        try text(of: path) { () throws(SavedText.Failure) in
            try TextFile.readPEM(resolved(path), maximumSize: maximumSettingsSize)
        }
    }

    /// Calls `read`, and names the input in its error.
    static func text(of name: String, _ read: () throws(SavedText.Failure) -> [UInt8]) throws(ToolFailure) -> [UInt8] {
        do { return try read() } catch { throw ToolFailure("cannot read \(name): \(error)") }
    }

    /// The path itself if it exists; otherwise with `~` expanded and without a line end.
    static func resolved(_ path: String) -> String {
        exists(path) ? path : SavedText.path(path) { Arguments.variable("HOME") }
    }

    /// The resolved path, from the root.
    static func absolute(_ path: String) -> String {
        let path: String = resolved(path)
        guard !path.hasPrefix("/"), let current = getcwd(nil, 0) else { return path }
        defer { free(current) }
        return "\(String(cString: current))/\(path)"
    }

    /// A variable without what env files leave around its value; `nil` if it is empty.
    static func variable(_ name: String) -> String? {
        Arguments.variable(name).map(SavedText.variable).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// Reads a file that only its owner can read, or one of root that only a group of this process can read, too: Kubernetes mounts secrets so.
    /// - Returns: nil for a device without content, such as `/dev/null`.
    /// - Throws: if others can read it, too.
    static func readSecret(file path: String) throws(ToolFailure) -> [UInt8]? {
        let descriptor = open(resolved(path), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw ToolFailure(
                "cannot open \(path): \(String(cString: strerror(errno))); the token can also be set in RAFTCTL_TOKEN"
            )
        }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else {
            throw ToolFailure("cannot stat \(path): \(String(cString: strerror(errno)))")
        }
        let isRegular = status.st_mode & S_IFMT == S_IFREG
        let isShared = status.st_mode & 0o037 == 0 && status.st_uid == 0 && getuid() != 0 && isOwn(group: status.st_gid)
        guard !isRegular || status.st_mode & 0o077 == 0 || isShared else {
            throw ToolFailure(
                "other users can read the token in \(path): run chmod 600 \(path), or set RAFTCTL_TOKEN instead")
        }
        let bytes = try readAll(descriptor, name: path, limit: maximumSettingsSize)
        return bytes.isEmpty && !isRegular ? nil : bytes
    }

    private static func isOwn(group: gid_t) -> Bool {
        var groups = [gid_t](repeating: 0, count: Int(max(0, getgroups(0, nil))))
        groups.removeLast(groups.count - Int(max(0, getgroups(Int32(groups.count), &groups))))
        return (groups + [getegid()]).contains(group)
    }

    static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    private static func readAll(_ descriptor: Int32, name: String, limit: Int) throws(ToolFailure) -> [UInt8] {
        var bytes: [UInt8] = []
        var slice = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            let count = slice.withUnsafeMutableBytes { Glibc.read(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw ToolFailure("cannot read \(name): \(String(cString: strerror(errno)))") }
            if count == 0 { return bytes }
            guard count <= limit - bytes.count else {
                throw ToolFailure(
                    "\(name) is too large: the limit is \(ByteSize.text(UInt64(limit))); check that it is the intended input"
                )
            }
            bytes += slice[..<count]
        }
    }

    /// The time at which the line of progress was written; 0 if there is none.
    private static let progressTime: Atomic<UInt64> = Atomic(0)

    /// Replaces the last line on the terminal, at most ten times a second; no effect if stderr is not a terminal.
    static func progress(_ line: String) {
        // A line that begins with a digit is a counter. Any other announces a step, which may be long.
        let isDue: Bool =
            line.first?.isNumber != true || Moment.now - progressTime.load(ordering: .relaxed) >= 100_000_000
        guard isDue, isatty(STDERR_FILENO) == 1 else { return }
        progressTime.store(Moment.now, ordering: .relaxed)
        Console.note("\r\u{1B}[K\(Printable.line(line))")
    }

    static func endProgress() {
        if progressTime.exchange(0, ordering: .relaxed) != 0 { Console.note("\r\u{1B}[K") }
    }
}
