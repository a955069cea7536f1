import Bytes

/// Splits a stream into lines. It accepts LF, CRLF and CR.
struct LineReader {
    /// Three times the largest entry that a cluster can accept, for escapes, and some more.
    static let maximumBytes: Int = 128 << 20

    /// Of the line that was read last, from 1.
    private(set) var number: Int = 0
    private let read: () throws -> [UInt8]?
    /// The next line begins at `start`.
    private var buffer: [UInt8] = []
    private var start: Int = 0
    private var isAfterCR: Bool = false
    private var isAtEnd: Bool = false

    init(_ read: @escaping () throws -> [UInt8]?) { self.read = read }

    /// The next line without its end; `nil` after the last.
    mutating func next() throws -> ArraySlice<UInt8>? {
        number += 1
        var length = 0
        while true {
            let end = buffer.span.firstIndex(from: start + length) { $0.marks(of: 0x0A) | $0.marks(of: 0x0D) }
            length = end - start
            guard length <= Self.maximumBytes else {
                throw ExportFailure("it is longer than \(Self.maximumBytes >> 20) MiB: write one JSON object per line")
            }
            if end == buffer.count {
                if try fill() { continue }
                defer { start = buffer.count }
                return length == 0 ? nil : buffer[start...]
            }
            let completesCRLF = isAfterCR && length == 0 && buffer[end] == 0x0A
            isAfterCR = buffer[end] == 0x0D
            start = end + 1
            if !completesCRLF { return buffer[end - length..<end] }
        }
    }

    /// - Returns: false at the end.
    private mutating func fill() throws -> Bool {
        guard !isAtEnd, let piece = try read() else {
            isAtEnd = true
            return false
        }
        buffer.removeSubrange(..<start)
        start = 0
        buffer += piece
        return true
    }
}
