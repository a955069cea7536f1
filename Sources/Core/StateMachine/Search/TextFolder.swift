import Bytes

/// Maps UTF-8 to a form in which the spellings that a search treats as equal have the same bytes.
struct TextFolder {
    /// Letters and apostrophes that Unicode does not decompose to what people type.
    private static let simplified: [Unicode.Scalar: String] = [
        "Ø": "o", "ø": "o", "Ł": "l", "ł": "l", "Đ": "d", "đ": "d", "Ħ": "h", "ħ": "h", "Æ": "ae", "æ": "ae", "Œ": "oe",
        "œ": "oe", "\u{2018}": "'", "\u{2019}": "'", "\u{2BC}": "'", "\u{B4}": "'",
    ]

    let mode: SearchMode
    /// The result of the last call of ``fold(_:upTo:)``.
    private(set) var folded: [UInt8] = []
    /// Recent scalars beyond ASCII, indexed by their low bits.
    private var cache: [(value: UInt32, folded: [Unicode.Scalar])] = Array(repeating: (0, []), count: 4096)

    init(_ mode: SearchMode) { self.mode = mode }

    /// Folds valid UTF-8 until the result has `limit` bytes, and returns the number of bytes that it has read.
    @discardableResult
    mutating func fold(_ slice: ArraySlice<UInt8>, upTo limit: Int = .max) -> Int {
        let text: Span<UInt8> = slice.span
        folded.removeAll(keepingCapacity: true)
        var index: Int = 0
        while index < text.count, folded.count < limit {
            let lead: UInt8 = text[index]
            index += 1
            if lead < 0x80 {
                let (start, end): (Int, Int) = (index - 1, index + min(text.count - index, limit - folded.count - 1))
                while index + 8 <= end, text.word(at: index) & 0x8080_8080_8080_8080 == 0 { index += 8 }
                if index == start + 1 { folded.append(lead) } else { folded += slice.prefix(index).dropFirst(start) }
                continue
            }
            var value: UInt32 = UInt32(lead) & (0x7F >> UInt32((~lead).leadingZeroBitCount))
            while index < text.count, UTF8.isContinuation(text[index]) {
                value = value &<< 6 | UInt32(text[index] & 0x3F)
                index += 1
            }
            let slot: Int = Int(value) & (cache.count - 1)
            if cache[slot].value != value, let new = Unicode.Scalar(value) {
                cache[slot] = (value, mode == .words ? Self.decomposed(new).flatMap(Self.plain) : Self.caseless(new))
            }
            // In Chinese, Japanese, Korean and Thai, no space separates Markdown's emphasis from the text around it.
            if mode == .words, 0x3040...0xD7AF ~= value || 0x0E00...0x0E7F ~= value {
                while let last = folded.last, Self.isEmphasis(last) { folded.removeLast() }
                while index < text.count, Self.isEmphasis(text[index]) { index += 1 }
            }
            for scalar in cache[slot].folded { UTF8.encode(scalar) { folded.append($0) } }
        }
        var bytes: MutableSpan<UInt8> = folded.mutableSpan
        for place in bytes.indices { bytes[place] |= bytes[place] &- 0x41 < 26 ? 0x20 : 0 }
        return index
    }

    private static func isEmphasis(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "*") || byte == UInt8(ascii: "`") }

    /// NFKD without the spaces that it puts before accents and within ligatures.
    private static func decomposed(_ scalar: Unicode.Scalar) -> [Unicode.Scalar] {
        let parts = simplified[scalar] == nil ? scalar.compatibilityDecomposition.filter { $0 != " " } : []
        return (parts.isEmpty ? [scalar] : parts).flatMap { Array((simplified[$0] ?? String($0)).unicodeScalars) }
    }

    /// Drops accents, but not the marks that spell Japanese, Indic, Thai, Lao and Tibetan words.
    private static func plain(_ scalar: Unicode.Scalar) -> [Unicode.Scalar] {
        let properties: Unicode.Scalar.Properties = scalar.properties
        let rank: UInt8 = properties.canonicalCombiningClass.rawValue
        if 10...36 ~= rank || rank >= 200 || properties.isDefaultIgnorableCodePoint { return [] }
        if properties.isDash { return ["-"] }
        let isPunctuation: Bool =
            properties.isTerminalPunctuation || properties.isQuotationMark || properties.isWhitespace
            || "¿¡《》【】・".unicodeScalars.contains(scalar)
        return isPunctuation && !scalar.isASCII ? [" "] : caseless(scalar)
    }

    /// The full case mappings, so `STRASSE` finds `Straße`. The dot that `İ` keeps in lower case is dropped.
    private static func caseless(_ scalar: Unicode.Scalar) -> [Unicode.Scalar] {
        guard scalar.properties.isCased else { return [scalar] }
        let upper = scalar.properties.lowercaseMapping.unicodeScalars.flatMap(
            \.properties.uppercaseMapping.unicodeScalars)
        return upper.filter { $0 != "\u{307}" }.flatMap(\.properties.lowercaseMapping.unicodeScalars)
    }
}
