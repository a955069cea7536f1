import Bytes

/// The finished pieces of a long encoding. Writers cut between the elements of a list.
struct PieceCutter {
    /// A piece ends at this size, so that the usual last element still fits into its buffer.
    private static let threshold: Int = [[UInt8]].pieceBytes - 16 << 10

    private(set) var pieces: [[UInt8]] = []
    private(set) var byteCount: Int = 0
    private let isCutting: Bool

    init(isCutting: Bool = false) { self.isCutting = isCutting }

    /// Takes `output` as a piece if it is long enough.
    mutating func cut(_ output: inout [UInt8]) {
        guard isCutting, output.count >= PieceCutter.threshold else { return }
        byteCount += output.count
        pieces.append(output)
        output = []
        output.reserveCapacity([[UInt8]].pieceBytes)
    }

    /// Replaces one byte of a finished piece.
    mutating func replaceByte(at offset: Int, inPiece piece: Int, with bytes: [UInt8]) {
        pieces[piece].replaceSubrange(offset...offset, with: bytes)
        byteCount += bytes.count - 1
    }
}
