import Bytes
import CLinux
import Glibc
import Raft

/// One list of operations under way.
struct DiskJobExecution {
    /// Zeros and the writes of a gentle job reach the device so many bytes at a time, so that a concurrent fsync of the log waits for one
    /// slice at most.
    static let gentleSliceSize = 256 << 10

    var files: FileCache
    private let isGentle: Bool
    private let toleratesAbsence: Bool
    private(set) var timings = DiskTimings()
    private(set) var hasFailedToSync = false
    /// The number of operations done.
    private(set) var completed = 0

    init(files: FileCache, isGentle: Bool, toleratesAbsence: Bool) {
        self.toleratesAbsence = toleratesAbsence
        self.isGentle = isGentle
        self.files = files
    }

    mutating func perform(_ operations: [DiskOperation]) throws(DiskFailure) {
        var rest = operations[...]
        while let operation = rest.popFirst() {
            switch operation {
            case .create(let path): try files.create(path)
            case .write(let path, let offset, let bytes) where isGentle: try writeGently(bytes, to: path, at: offset)
            case .write(let path, let offset, let bytes):
                try write(
                    [bytes[...]] + takeContinuations(of: path, at: offset + UInt64(bytes.count), from: &rest), to: path,
                    at: offset)
            case .writeZeros(let path, let offset, let count): try writeZeros(to: path, at: offset, count: count)
            case .sync(let path): try syncTogether(path, withNextOf: &rest)
            case .truncate(let path, let size): try truncate(path, to: size)
            case .link(let from, let to): try link(from, to: to)
            case .rename(let from, let to): try rename(from, to: to)
            case .remove(let path): try remove(path)
            case .syncDirectory(let path): try syncDirectory(path)
            }
            completed = operations.count - rest.count
        }
    }

    // MARK: - Writing

    /// The writes at the front of `rest` that go on where the last one ends, as many as one call takes.
    private func takeContinuations(
        of path: String, at offset: UInt64, from rest: inout ArraySlice<DiskOperation>
    ) -> [ArraySlice<UInt8>] {
        var offset = offset
        var buffers: [ArraySlice<UInt8>] = []
        while buffers.count < GatheredWrite.maximumBuffers - 1,
            case .write(path, offset, let bytes)? = rest.first
        {
            buffers.append(bytes[...])
            offset += UInt64(bytes.count)
            rest.removeFirst()
        }
        return buffers
    }

    private mutating func write(_ buffers: [ArraySlice<UInt8>], to path: String, at offset: UInt64) throws(DiskFailure)
    {
        let file = try files.file(at: path)
        var write = GatheredWrite(buffers: buffers, offset: offset)
        while !write.isDone {
            let offset = write.offset
            switch write.step(to: file.descriptor) {
            case .success(let count): timings.bytesWritten += UInt64(count)
            case .failure(let error):
                throw failure("write at offset \(offset) of", path, code: error.code)
            }
        }
    }

    private mutating func writeGently(_ bytes: [UInt8], to path: String, at offset: UInt64) throws(DiskFailure) {
        for start in stride(from: 0, to: bytes.count, by: Self.gentleSliceSize) {
            let (slice, offset) = (bytes[start...].prefix(Self.gentleSliceSize), offset + UInt64(start))
            try write([slice], to: path, at: offset)
            guard slice.endIndex < bytes.count else { return }
            try writeBack(slice.count, of: path, at: offset)
        }
    }

    private mutating func writeZeros(to path: String, at offset: UInt64, count: UInt64) throws(DiskFailure) {
        let zeros = [UInt8](repeating: 0, count: min(Int(clamping: count), Self.gentleSliceSize))
        var done: UInt64 = 0
        while done < count {
            let (slice, offset) = (zeros.prefix(Int(clamping: count - done)), offset + done)
            try write([slice], to: path, at: offset)
            done += UInt64(slice.count)
            // The last slice is synced by whoever needs it.
            if done < count, try !writeBack(slice.count, of: path, at: offset) { try sync(path) }
        }
    }

    /// Waits until the device has a range of the file. Unlike an fsync, this neither commits the journal nor flushes the device's cache.
    /// - Returns: false if the system lacks the call, as some sandboxes do.
    @discardableResult
    private mutating func writeBack(_ count: Int, of path: String, at offset: UInt64) throws(DiskFailure) -> Bool {
        let code: Int32 = writeback_range(try files.file(at: path).descriptor, Int64(offset), Int64(count))
        // The kernel reports an I/O error only once, so the next fsync would not see it.
        guard [0, ENOSYS, EPERM].contains(code) else {
            hasFailedToSync = true
            throw failure("write back", path, code: code)
        }
        return code == 0
    }

    private mutating func truncate(_ path: String, to size: UInt64) throws(DiskFailure) {
        let file = try files.file(at: path)
        while ftruncate(file.descriptor, off_t(clamping: size)) != 0 {
            guard errno == EINTR else { throw failure("truncate to \(size) bytes", path, code: errno) }
        }
    }

    // MARK: - Syncing

    /// Syncs a file, and takes the syncs at the front of `rest` along. If the writeback of all starts first, the device gets them in
    /// parallel, and the first sync writes the metadata that they share. Each sync still reports the errors of its file.
    private mutating func syncTogether(_ path: String, withNextOf rest: inout ArraySlice<DiskOperation>)
        throws(DiskFailure)
    {
        guard case .sync? = rest.first else { return try sync(path) }
        var paths: [String] = [path]
        while case .sync(let next)? = rest.first {
            paths.append(next)
            rest.removeFirst()
        }
        // A count of 0 is the whole file.
        for path in paths { writeback_start(try files.file(at: path).descriptor, 0, 0) }
        for path in paths { try sync(path) }
    }

    private mutating func sync(_ path: String) throws(DiskFailure) {
        let file = try files.file(at: path)
        let start = Self.now()
        guard fdatasync(file.descriptor) == 0 else {
            let code = errno
            hasFailedToSync = true
            throw failure("sync", path, code: code)
        }
        timings.syncNanoseconds.append(Self.now() - start)
    }

    private mutating func syncDirectory(_ path: String) throws(DiskFailure) {
        let directory =
            path.isEmpty
            ? files.root
            : try OpenFile(
                path, in: files.root, fullPath: files.fullPath(path), flags: O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
        guard fsync(directory.descriptor) == 0 else {
            let code = errno
            hasFailedToSync = true
            throw failure("sync directory", path, code: code)
        }
    }

    private static func now() -> UInt64 {
        var time = timespec()
        let status = clock_gettime(CLOCK_MONOTONIC, &time)
        invariant(status == 0, "Linux always has a monotonic clock, but: errno \(errno)")
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }

    // MARK: - Names

    private func link(_ from: String, to: String) throws(DiskFailure) {
        let root = files.root.descriptor
        guard linkat(root, from, root, to, 0) == 0 else { throw failure("link to \(to):", from, code: errno) }
    }

    private mutating func rename(_ from: String, to: String) throws(DiskFailure) {
        // A rename begins a segment. Another executor removes the previous ones, which must not stay open here.
        files.closeAll()
        let root = files.root.descriptor
        guard renameat(root, from, root, to) == 0 else { throw failure("rename to \(to):", from, code: errno) }
    }

    private mutating func remove(_ path: String) throws(DiskFailure) {
        files.forget(path)
        // A snapshot is also replaced because its file is missing.
        let mayBeAbsent = toleratesAbsence || PrivateFolder.parent(of: path) == SnapshotFile.directory
        guard unlinkat(files.root.descriptor, path, 0) == 0 || mayBeAbsent && errno == ENOENT else {
            throw failure("remove", path, code: errno)
        }
    }

    private func failure(_ operation: String, _ path: String, code: Int32) -> DiskFailure {
        DiskFailure(operation: operation, path: files.fullPath(path), code: code)
    }
}

/// Several buffers on their way to one place in a file. The kernel may take them in parts.
struct GatheredWrite {
    /// An error that the system returned instead of taking bytes.
    struct Failure: Error {
        let code: Int32
    }

    /// Buffers are pinned by recursion, so they are few.
    static let maximumBuffers = 16

    /// - Invariant: none is empty.
    private var buffers: ArraySlice<ArraySlice<UInt8>>
    /// The place of the next byte in the file.
    private(set) var offset: UInt64

    init(buffers: [ArraySlice<UInt8>], offset: UInt64) {
        invariant(buffers.count <= Self.maximumBuffers, "\(buffers.count) buffers in one write")
        self.buffers = buffers.filter { !$0.isEmpty }[...]
        self.offset = offset
    }

    var isDone: Bool { buffers.isEmpty }

    /// One call of `pwritev`.
    /// - Returns: how many bytes the kernel took; 0 when a signal came first.
    mutating func step(to descriptor: Int32) -> Result<Int, Failure> {
        let position = off_t(clamping: offset)
        let (count, code) = Self.withVectors(buffers) { vectors in
            let count = pwritev(descriptor, vectors, Int32(vectors.count), position)
            return (count, count < 0 ? errno : 0)
        }
        if code == EINTR { return .success(0) }
        // Taking nothing without a reason would go on forever.
        guard count > 0 else { return .failure(Failure(code: code == 0 ? EIO : code)) }
        consume(count)
        return .success(count)
    }

    private mutating func consume(_ count: Int) {
        offset += UInt64(count)
        var count = count
        while count > 0, let first = buffers.popFirst() {
            if first.count > count { buffers.insert(first.dropFirst(count), at: buffers.startIndex) }
            count -= min(count, first.count)
        }
    }

    private static func withVectors<Answer>(
        _ buffers: ArraySlice<ArraySlice<UInt8>>, after vectors: [iovec] = [], _ body: ([iovec]) -> Answer
    ) -> Answer {
        guard let first = buffers.first else { return body(vectors) }
        return first.withUnsafeBytes { bytes in
            let base = UnsafeMutableRawPointer(mutating: bytes.baseAddress)
            let vector = iovec(iov_base: base, iov_len: bytes.count)
            return withVectors(buffers.dropFirst(), after: vectors + [vector], body)
        }
    }
}
