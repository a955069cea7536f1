import Bytes

/// Splits a stream into lines. It accepts UTF-8 and UTF-16, and LF, CRLF and CR.
struct LineReader {
    /// Three times the largest entry that a cluster can accept, for escapes, and some more.
    static let maximumBytes: Int = 128 << 20

    /// Of the line that was read last, from 1.
    private(set) var number: Int = 0
    private let read: () throws -> [UInt8]?
    /// UTF-8; the next line begins at `start`.
    private var buffer: [UInt8] = []
    private var start: Int = 0
    private var isAfterCR: Bool = false
    private var isAtEnd: Bool = false
    /// The byte order mark of UTF-16; empty for UTF-8, and `nil` before the first bytes.
    private var mark: [UInt8]?
    private var undecoded: [UInt8] = []

    init(_ read: @escaping () throws -> [UInt8]?) { self.read = read }

    /// The next line without its end; `nil` after the last.
    mutating func next() throws -> ArraySlice<UInt8>? {
        number += 1
        var length = 0
        while true {
            let end = buffer[...].indexOfControl(from: start + length, orQuoting: false)
            length = end - start
            guard length <= Self.maximumBytes else {
                throw ExportFailure("it is longer than \(Self.maximumBytes >> 20) MiB: write one JSON object per line")
            }
            if end == buffer.count {
                if try fill() { continue }
                defer { start = buffer.count }
                return length == 0 ? nil : buffer[start...]
            }
            guard buffer[end] == 0x0A || buffer[end] == 0x0D else {
                length += 1
                continue
            }
            let completesCRLF = isAfterCR && length == 0 && buffer[end] == 0x0A
            isAfterCR = buffer[end] == 0x0D
            start = end + 1
            if !completesCRLF { return buffer[end - length..<end] }
        }
    }

    /// - Returns: false at the end.
    private mutating func fill() throws -> Bool {
        guard !isAtEnd else { return false }
        if let piece = try read() { undecoded += piece } else { isAtEnd = true }
        if mark == nil, undecoded.count >= 8 || isAtEnd { mark = try Self.byteOrderMark(of: undecoded) }
        guard let mark else { return true }
        buffer.removeSubrange(..<start)
        start = 0
        var count = undecoded.count
        if mark.isEmpty {
            buffer += undecoded
        } else {
            // Neither a code unit nor a surrogate pair is split.
            if !isAtEnd { count -= count % 2 }
            if !isAtEnd, count > 0, undecoded[count - (mark[0] == 0xFF ? 1 : 2)] & 0xFC == 0xD8 { count -= 2 }
            do { buffer += try SavedText.utf8(mark + undecoded[..<count]) } catch { throw ExportFailure("\(error)") }
        }
        undecoded.removeSubrange(..<count)
        return true
    }

    private static func byteOrderMark(of bytes: [UInt8]) throws -> [UInt8] {
        let others: [(start: [UInt8], advice: String)] = [
            ([0xFF, 0xFE, 0, 0], "UTF-32: save it as UTF-8"), ([0, 0, 0xFE, 0xFF], "UTF-32: save it as UTF-8"),
            ([0x1F, 0x8B], "compressed: pipe it through gzip -dc"),
            ([0x28, 0xB5, 0x2F, 0xFD], "compressed: pipe it through zstd -dc"),
            (Array("RAFTDSNP".utf8), "a backup: convert it with raftctl export --from"),
        ]
        if let other = others.first(where: { bytes.starts(with: $0.start) }) {
            throw ExportFailure("the input is \(other.advice)")
        }
        guard bytes.count >= 2 else { return [] }
        return switch (bytes[0], bytes[1]) {
        case (0xFF, 0xFE), (1..<0x80, 0): [0xFF, 0xFE]
        case (0xFE, 0xFF), (0, 1..<0x80): [0xFE, 0xFF]
        default: []
        }
    }
}
