import Glibc

/// A file that is kept open through its removal, so that its blocks can be freed in slices. Freeing gigabytes at once
/// can stall every fsync on the disk for seconds, in particular with online discard.
public struct LargeFile: Sendable {
    static let sliceBytes: Int = 8 << 20

    private let file: OpenFile

    /// `nil` if the file is small, or cannot be opened.
    public init?(_ path: String) {
        // discarded: it is then removed at once
        guard let file = try? OpenFile(path, fullPath: path, flags: O_WRONLY | O_NOFOLLOW),
            lseek(file.descriptor, 0, SEEK_END) > 2 * Self.sliceBytes
        else { return nil }
        self.file = file
    }

    /// Frees the last slice, unless the file still has a name. After an error, closing it frees the rest.
    /// - Returns: true if more remains to be freed.
    public func freeSlice() -> Bool {
        var status = stat()
        guard fstat(file.descriptor, &status) == 0, status.st_nlink == 0, status.st_size > 0 else { return false }
        let size = max(0, status.st_size - Self.sliceBytes)
        return ftruncate(file.descriptor, size) == 0 && fsync(file.descriptor) == 0 && size > 0
    }
}
