import Bytes
import CLinux
import Glibc
import Raft

/// One list of operations under way.
struct DiskJobExecution {
    /// The writes of a gentle job reach the device so many bytes at a time, so that a concurrent fsync of the log waits for one
    /// slice at most.
    static let gentleSliceSize = 256 << 10
    /// The same for zeros, whose slices follow each other without a pause.
    private static let zeroSliceSize: Int = 128 << 10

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
            case .write(let path, let offset, let bytes): try write(bytes[...], to: path, at: offset)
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

    private mutating func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) throws(DiskFailure) {
        let writer: FileWriter = try files.writer(at: path)
        do {
            if let buffer = files.blockBuffer {
                let isSegment: Bool = path.utf8.starts(with: SegmentedLog.directory.utf8)
                try writer.writeDirectly(bytes, at: offset, isPadded: isSegment, through: buffer)
            } else {
                try writer.write(bytes, at: offset)
            }
        } catch {
            throw failure("write at offset \(error.offset) of", path, code: error.code)
        }
        timings.bytesWritten += UInt64(bytes.count)
    }

    private mutating func writeGently(_ bytes: [UInt8], to path: String, at offset: UInt64) throws(DiskFailure) {
        for start in stride(from: 0, to: bytes.count, by: Self.gentleSliceSize) {
            let (slice, offset) = (bytes[start...].prefix(Self.gentleSliceSize), offset + UInt64(start))
            try write(slice, to: path, at: offset)
            guard slice.endIndex < bytes.count else { return }
            try writeBack(slice.count, of: path, at: offset)
        }
    }

    private mutating func writeZeros(to path: String, at offset: UInt64, count: UInt64) throws(DiskFailure) {
        let zeros = [UInt8](repeating: 0, count: min(Int(clamping: count), Self.zeroSliceSize))
        var done: UInt64 = 0
        while done < count {
            let (slice, offset) = (zeros.prefix(Int(clamping: count - done)), offset + done)
            try write(slice, to: path, at: offset)
            done += UInt64(slice.count)
            // The last slice is synced by whoever needs it.
            if done < count, try !writeBack(slice.count, of: path, at: offset) { try sync(path) }
        }
    }

    /// Waits until the device has a range of the file. Unlike an fsync, this neither commits the journal nor flushes the device's cache.
    /// - Returns: false if the system lacks the call, as some sandboxes do.
    @discardableResult
    private mutating func writeBack(_ count: Int, of path: String, at offset: UInt64) throws(DiskFailure) -> Bool {
        let code: Int32 = writeback_range(try files.writer(at: path).file.descriptor, Int64(offset), Int64(count))
        // The kernel reports an I/O error only once, so the next fsync would not see it.
        guard [0, ENOSYS, EPERM].contains(code) else {
            hasFailedToSync = true
            throw failure("write back", path, code: code)
        }
        return code == 0
    }

    private mutating func truncate(_ path: String, to size: UInt64) throws(DiskFailure) {
        let code: Int32 = try files.writer(at: path).truncate(to: size)
        guard code == 0 else { throw failure("truncate to \(size) bytes", path, code: code) }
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
        for path in paths { writeback_start(try files.writer(at: path).file.descriptor, 0, 0) }
        for path in paths { try sync(path) }
    }

    private mutating func sync(_ path: String) throws(DiskFailure) {
        let file = try files.writer(at: path).file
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
