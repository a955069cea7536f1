/// Bytes to be found in others (Knuth, Morris and Pratt 1977): made once, it searches each text in linear time, whatever is in it.
public struct BytePattern: Sendable {
    public let bytes: [UInt8]
    /// For each beginning of the pattern, by its length less one, the length of the longest shorter one that it ends with.
    private let borders: [Int]

    /// - Complexity: O(bytes).
    public init(_ bytes: [UInt8]) {
        self.bytes = bytes
        var borders: [Int] = []
        var length = 0
        for (index, byte) in bytes.enumerated() {
            while length > 0, bytes[length] != byte { length = borders[length - 1] }
            if index > 0, bytes[length] == byte { length += 1 }
            borders.append(length)
        }
        self.borders = borders
    }

    /// True if the pattern occurs in `text`. An empty one always does.
    public func isIn(_ text: ArraySlice<UInt8>) -> Bool { end(in: text) != nil }

    /// The offset after the first occurrence that `accepts`, which gets the offset of its start.
    /// - Complexity: O(text).
    public func end(in text: ArraySlice<UInt8>, where accepts: (Int) -> Bool = { _ in true }) -> Int? {
        if bytes.isEmpty { return 0 }
        let (text, bytes) = (text.span, bytes.span)
        let last = bytes.count - 1
        let (head, tail): (UInt64, UInt64) = (.repeating(bytes[0]), .repeating(bytes[last]))
        var (index, length): (Int, Int) = (0, 0)
        while index < text.count {
            // Skips eight places at a time, unless both ends of the pattern fit at one, which gives a zero byte.
            while length == 0, index + last + 8 < text.count {
                let misfits: UInt64 = (text.word(at: index) ^ head) | (text.word(at: index + last) ^ tail)
                if misfits.marks(of: 0) & .repeating(0x80) == 0 { index += 8 } else { break }
            }
            while length > 0, length > last || bytes[length] != text[index] { length = borders[length - 1] }
            if bytes[length] == text[index] { length += 1 }
            index += 1
            if length > last, accepts(index - length) { return index }
        }
        return nil
    }
}
