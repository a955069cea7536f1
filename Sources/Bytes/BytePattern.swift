/// Bytes to be found in others (Knuth, Morris and Pratt 1977): made once, it searches each text in linear time, whatever is in it.
public struct BytePattern: Sendable {
    private let bytes: [UInt8]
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

    /// True if the pattern stands somewhere in `text`; an empty one stands everywhere.
    /// - Complexity: O(text).
    public func isIn(_ text: ArraySlice<UInt8>) -> Bool {
        if bytes.isEmpty { return true }
        let (text, bytes) = (text.span, bytes.span)
        var length = 0
        for index in text.indices {
            while length > 0, bytes[length] != text[index] { length = borders[length - 1] }
            if bytes[length] == text[index] { length += 1 }
            if length == bytes.count { return true }
        }
        return false
    }
}
