import Bytes
import CLinux
import Glibc

/// A file that is open for writing. Unchecked: its executor uses it under a lock.
final class FileWriter: @unchecked Sendable {
    struct Failure: Error {
        let code: Int32
        /// Of the first byte that the system did not take.
        let offset: UInt64
    }

    /// Direct writes consist of such blocks, in memory and in the file.
    static let blockSize: Int = 4096

    let file: OpenFile
    /// True while the descriptor has `O_DIRECT`, and once the file system has rejected that.
    private var (isDirect, lacksDirect): (Bool, Bool) = (false, false)
    /// The end of the last write and the bytes before it in its block, if that write was padded.
    private var lastBlock: (end: UInt64, bytes: [UInt8])?
    /// At the first padded write.
    private lazy var size: UInt64 = UInt64(clamping: lseek(file.descriptor, 0, SEEK_END))

    init(_ file: OpenFile) { self.file = file }

    /// Writes through the page cache.
    func write(_ bytes: ArraySlice<UInt8>, at offset: UInt64) throws(Failure) {
        lastBlock = nil
        if let failure = bytes.withUnsafeBytes({ write($0, at: offset, directly: false) }) { throw failure }
    }

    /// Writes whole blocks around the page cache, and the rest through it: docs/internals/storage.md#direct-writes.
    /// - Parameter isPadded: true if nothing follows in the file but zeros, which may then complete the last block.
    func writeDirectly(
        _ bytes: ArraySlice<UInt8>, at offset: UInt64, isPadded: Bool, through buffer: BlockBuffer
    ) throws(Failure) {
        let end: UInt64 = offset + UInt64(bytes.count)
        let isPadded: Bool = isPadded && end + UInt64(Self.gap(after: end)) <= size
        var known: [UInt8] = if isPadded, let lastBlock, lastBlock.end == offset { lastBlock.bytes } else { [] }
        let head: ArraySlice<UInt8> = bytes.prefix(known.isEmpty ? Self.gap(after: offset) : 0)
        let tail: ArraySlice<UInt8> = bytes[head.endIndex...].suffix(isPadded ? 0 : Self.excess(of: end))
        try write(head, at: offset)
        var rest: ArraySlice<UInt8> = bytes[head.endIndex..<tail.startIndex]
        var position: UInt64 = offset + UInt64(head.count) - UInt64(known.count)
        while !rest.isEmpty {
            let piece: ArraySlice<UInt8> = rest.prefix(BlockBuffer.capacity - known.count)
            let count: Int = known.count + piece.count
            let blocks: UnsafeRawBufferPointer = buffer.fill(known, piece, zeros: Self.gap(after: UInt64(count)))
            if let failure = write(blocks, at: position, directly: true) { throw failure }
            known = Array(blocks[..<count].suffix(Self.excess(of: UInt64(count))))
            (rest, position) = (rest.dropFirst(piece.count), position + UInt64(count))
        }
        try write(tail, at: end - UInt64(tail.count))
        if isPadded, known.count == Self.excess(of: end) { lastBlock = (end, known) }
    }

    func truncate(to size: UInt64) -> Int32 {
        (lastBlock, self.size) = (nil, size)
        while ftruncate(file.descriptor, off_t(clamping: size)) != 0 {
            guard errno == EINTR else { return errno }
        }
        return 0
    }

    private func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64, directly: Bool) -> Failure? {
        var done: Int = 0
        while let start = bytes.baseAddress, done < bytes.count {
            let position: UInt64 = offset + UInt64(done)
            if isDirect != (directly && !lacksDirect) {
                if file_set_direct(file.descriptor, !isDirect) { isDirect.toggle() } else { lacksDirect = true }
            }
            let count: Int = pwrite(file.descriptor, start + done, bytes.count - done, off_t(clamping: position))
            if count > 0 {
                done += count
            } else if count < 0, errno == EINVAL, isDirect, !lacksDirect {
                // The device has larger blocks, or the system has taken part of one.
                lacksDirect = true
            } else if count == 0 || errno != EINTR {
                return Failure(code: count == 0 ? EIO : errno, offset: position)
            }
        }
        return nil
    }

    /// The bytes from the start of its block to an offset, and from there to the next block.
    private static func excess(of offset: UInt64) -> Int { Int(offset % UInt64(blockSize)) }
    private static func gap(after offset: UInt64) -> Int { (blockSize - excess(of: offset)) % blockSize }
}
