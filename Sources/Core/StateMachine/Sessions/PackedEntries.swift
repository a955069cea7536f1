import Bytes

/// The encoded entries of a chunk, side by side in pieces of a few KiB.
///
/// Only a small last piece is ever reallocated. If many logs each grew one buffer, the blocks that they outgrew would be
/// too small to reuse.
struct PackedEntries: Sendable, RandomAccessCollection {
    /// A piece of this size takes no further write.
    private static let pieceBytes: Int = 4 << 10
    /// The most that is reserved for the rest of a write.
    private static let maximumReserve: Int = 64 << 10

    /// Their sizes depend on how the entries were written, so they differ between nodes.
    private var pieces: [[UInt8]] = []
    /// The piece of each entry, and its end there.
    private var ends: [(piece: UInt32, offset: UInt32)] = []
    private(set) var byteCount: Int = 0

    var startIndex: Int { 0 }
    var endIndex: Int { ends.count }

    subscript(place: Int) -> ArraySlice<UInt8> {
        let (piece, end): (UInt32, UInt32) = ends[place]
        let start: UInt32 = place > 0 && ends[place - 1].piece == piece ? ends[place - 1].offset : 0
        return pieces[Int(piece)][Int(start)..<Int(end)]
    }

    /// Adds the entry of exactly `count` bytes that `write` writes.
    /// - Parameter following: the bytes of the entries that follow in the same write.
    mutating func append(count: Int, following: Int, _ write: (inout ByteOutput) -> Void) {
        if pieces.last.map({ $0.capacity - $0.count < count }) ?? true {
            reserve(count + Swift.min(following, Self.maximumReserve))
        }
        let last: Int = pieces.count - 1
        pieces[last].append(atMost: count, write)
        ends.append((UInt32(last), UInt32(pieces[last].count)))
        byteCount += count
    }

    /// Frees what was reserved for entries that have not come.
    mutating func releaseSpareCapacity() {
        guard let piece = pieces.last, piece.capacity - piece.count > 64 + piece.count / 64 else { return }
        var fitted: [UInt8] = []
        fitted.reserveCapacity(piece.count)
        fitted += piece
        pieces[pieces.count - 1] = fitted
    }

    private mutating func reserve(_ more: Int) {
        if pieces.last?.count ?? .max >= Self.pieceBytes {
            releaseSpareCapacity()
            pieces.append([])
        }
        let used: Int = pieces[pieces.count - 1].count
        pieces[pieces.count - 1].reserveCapacity(used + Swift.max(more, used / 4))
    }
}
