import Bytes
import CLibUV

/// The bytes to send, in order. Small chunks are merged, large ones are kept as they are.
struct WriteQueue {
    /// The size up to which chunks are merged by copying, which is cheaper than another element for `writev`.
    private static let coalescedByteCount = 16 * 1024
    /// The number of chunks for one `writev`.
    private static let maximumGathered = 64

    private var chunks: [[UInt8]] = []
    /// The index of the first chunk with unsent bytes.
    private var first = 0
    /// The number of bytes of that chunk that are already sent.
    private var sent = 0
    private(set) var byteCount = 0

    var isEmpty: Bool { byteCount == 0 }

    mutating func append(_ bytes: [UInt8]) {
        guard !bytes.isEmpty else { return }
        byteCount += bytes.count
        if first < chunks.count, chunks[chunks.count - 1].count + bytes.count <= Self.coalescedByteCount {
            chunks[chunks.count - 1].append(contentsOf: bytes)
        } else {
            chunks.append(bytes)
        }
    }

    /// Removes bytes from the front.
    mutating func removeFirst(_ count: Int) {
        invariant(count <= byteCount, "\(count) bytes sent of \(byteCount)")
        byteCount -= count
        var rest = count
        while rest > 0 {
            let left = chunks[first].count - sent
            guard rest >= left else {
                sent += rest
                break
            }
            rest -= left
            sent = 0
            chunks[first] = []
            first += 1
        }
        compact()
    }

    /// Moves bytes from the front to newly allocated memory, which the caller must free.
    mutating func takeFirst(atMost limit: Int) -> UnsafeMutableRawBufferPointer {
        let taken = UnsafeMutableRawBufferPointer.allocate(byteCount: min(limit, byteCount), alignment: 16)
        var filled = 0
        var index = first
        var skipped = sent
        while filled < taken.count {
            let part = chunks[index][skipped...].prefix(taken.count - filled)
            UnsafeMutableRawBufferPointer(rebasing: taken[filled...]).copyBytes(from: part)
            filled += part.count
            index += 1
            skipped = 0
        }
        removeFirst(filled)
        return taken
    }

    /// Calls `body` with the first chunks, up to the limit of one `writev`. They are valid during the call.
    /// - Returns: the number of bytes offered to `body`, and its result.
    func withBuffers(_ body: (UnsafePointer<uv_buf_t>?, UInt32) -> Int32) -> (offered: Int, answer: Int32) {
        let count = min(chunks.count - first, Self.maximumGathered)
        return withUnsafeTemporaryAllocation(of: uv_buf_t.self, capacity: count) { buffers in
            gather(0, into: buffers, offered: 0, body)
        }
    }

    /// Collects the chunks' pointers. Each is valid only within a closure, so the function recurses once per chunk.
    private func gather(
        _ index: Int,
        into buffers: UnsafeMutableBufferPointer<uv_buf_t>,
        offered: Int,
        _ body: (UnsafePointer<uv_buf_t>?, UInt32) -> Int32
    ) -> (offered: Int, answer: Int32) {
        guard index < buffers.count else {
            return (offered, body(buffers.baseAddress, UInt32(buffers.count)))
        }
        return chunks[first + index].withUnsafeBufferPointer { chunk in
            let unsent = UnsafeBufferPointer(rebasing: index == 0 ? chunk[sent...] : chunk[...])
            // libuv only reads the memory, although its type is mutable.
            let base = UnsafeMutableRawPointer(mutating: unsent.baseAddress)?.assumingMemoryBound(to: CChar.self)
            buffers.initializeElement(at: index, to: uv_buf_t(base: base, len: unsent.count))
            return gather(index + 1, into: buffers, offered: offered + unsent.count, body)
        }
    }

    /// Removes sent chunks from the array once they are many, or all.
    private mutating func compact() {
        if first == chunks.count {
            chunks.removeAll(keepingCapacity: true)
            first = 0
        } else if first >= 64, first * 2 >= chunks.count {
            chunks.removeFirst(first)
            first = 0
        }
    }
}

/// The write state of a connection.
struct Outgoing {
    /// The fate of the connection once everything is sent.
    enum Ending {
        case shutdown, close
    }

    /// A piece of the queue that libuv is sending. It owns the request and the bytes.
    struct Piece {
        let request: UnsafeMutablePointer<uv_write_t>
        let bytes: UnsafeMutableRawBufferPointer

        func deallocate() {
            request.deallocate()
            bytes.deallocate()
        }
    }

    var queue = WriteQueue()
    /// Set while the socket is full.
    var inFlight: Piece?
    /// True if a flush at the end of this turn is scheduled.
    var isDirty = false
    var isCongested = false
    /// The number of pending bytes at which the connection becomes congested.
    var highWaterMark = 1024 * 1024
    /// Once set, nothing more is queued.
    var ending: Ending?

    var byteCount: Int { queue.byteCount + (inFlight?.bytes.count ?? 0) }

    /// Drops all bytes but those that libuv is sending.
    mutating func removeQueued() {
        queue = WriteQueue()
    }
}
