/// Cuts a stream where its bytes say so, not at fixed offsets: a text that grows near the beginning of a heap leaves the later chunks as they
/// were. A gear hash, as in FastCDC (Xia et al. 2016). The cuts do not depend on the pieces in which the bytes come.
public struct ChunkCutter {
    /// The sizes of all chunks but the last, in bytes. Most have about 1 MiB.
    public static let sizes = (512 << 10)...(2 << 20)
    /// A cut follows where the highest 19 bits of the hash are zero: once in 512 KiB.
    private static let cutBelow: UInt64 = 1 << 45
    /// The bytes that the hash depends on.
    private static let window = 64
    /// With another table, new uploads would share nothing with what is stored.
    private static let gear: [UInt64] = {
        var random = SeededRandom(seed: 0)
        return (0..<256).map { _ in random.next() }
    }()

    private var pending: [UInt8] = []
    /// There is no cut after so many of them, or fewer.
    private var searched = sizes.lowerBound - 1

    public init() {}

    public var isEmpty: Bool { pending.isEmpty }

    /// The bytes that were added and not cut yet.
    public var count: Int { pending.count }

    /// Removes and returns those bytes. Adding them again gives the same cuts.
    public mutating func takePending() -> [UInt8] {
        defer { self = ChunkCutter() }
        return pending
    }

    public mutating func add(_ bytes: [UInt8]) {
        if pending.count + bytes.count > ChunkCutter.sizes.lowerBound {
            pending.reserveCapacity(ChunkCutter.sizes.upperBound)
        }
        pending += bytes
    }

    /// The next chunk; `nil` if more bytes are needed, or none are left.
    /// - Parameter isEnd: true if no more will come.
    public mutating func next(isEnd: Bool) -> [UInt8]? {
        guard let count = findCut() ?? (isEnd && !isEmpty ? pending.count : nil) else { return nil }
        var chunk = Array(pending[count...])
        swap(&chunk, &pending)
        chunk.removeLast(pending.count)
        searched = ChunkCutter.sizes.lowerBound - 1
        return chunk
    }

    private mutating func findCut() -> Int? {
        let (bytes, gear, start) = (pending, ChunkCutter.gear, searched)
        let end = min(bytes.count, ChunkCutter.sizes.upperBound)
        guard end > start else { return nil }
        var hash: UInt64 = 0
        for place in start - ChunkCutter.window..<end {
            hash = hash &<< 1 &+ gear[Int(bytes[place])]
            if hash < ChunkCutter.cutBelow, place >= start { return place + 1 }
        }
        searched = end
        return end == ChunkCutter.sizes.upperBound ? end : nil
    }
}
