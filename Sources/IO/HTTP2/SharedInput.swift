/// The input that nghttp2 is parsing. All DATA frames in it share one copy, which is made when the first one needs it.
struct SharedInput {
    private let bytes: UnsafeRawBufferPointer
    private var copy: [UInt8] = []

    /// - Parameter bytes: must stay valid while ``slice(_:)`` is called.
    init(_ bytes: UnsafeRawBufferPointer = UnsafeRawBufferPointer(start: nil, count: 0)) { self.bytes = bytes }

    /// The bytes of `part`. One that lies outside the input gets a copy of its own.
    mutating func slice(_ part: UnsafeBufferPointer<UInt8>) -> ArraySlice<UInt8> {
        let start: Int = Int(bitPattern: part.baseAddress) - Int(bitPattern: bytes.baseAddress)
        guard start >= 0, start + part.count <= bytes.count else { return Array(part)[...] }
        if copy.isEmpty { copy = Array(bytes.assumingMemoryBound(to: UInt8.self)) }
        return copy[start..<start + part.count]
    }
}
