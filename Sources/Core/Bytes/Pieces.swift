/// A long byte string in pieces, so that it is never copied or freed as a whole.
extension [[UInt8]] {
    /// The usual size of a piece.
    public static var pieceBytes: Int { 256 << 10 }

    public init(cutting bytes: [UInt8]) {
        self = stride(from: 0, to: bytes.count, by: Self.pieceBytes).map {
            [UInt8](bytes[$0...].prefix(Self.pieceBytes))
        }
    }

    /// The size of all pieces together.
    public var byteCount: Int { reduce(0) { $0 + $1.count } }
}
