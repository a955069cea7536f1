import Bytes

/// Finds the terms of a search in UTF-8: its words, or its whole text. A set of terms has one bit for each.
struct TextMatcher {
    typealias Texts = (first: ArraySlice<UInt8>, rest: JSONTexts?)

    /// The bytes around a match in an excerpt.
    private static let context: (before: Int, after: Int) = (60, 100)
    private static let escapes: [BytePattern] = [#"\u"#, #"\\"#, #"\/"#].map { BytePattern(Array($0.utf8)) }

    private var folder: TextFolder
    private let terms: [BytePattern]

    init(_ text: [UInt8], _ mode: SearchMode) {
        folder = TextFolder(mode)
        folder.fold(text[...])
        terms = (mode == .words ? Self.words(of: folder.folded) : [folder.folded]).prefix(64).map(BytePattern.init)
    }

    var allTerms: UInt64 { ~(UInt64.max << terms.count) }

    /// The `required` terms that occur in the texts. If all do, also the surroundings of one.
    /// - Complexity: O(terms × bytes).
    mutating func find(in texts: Texts, required: UInt64) -> (UInt64, excerpt: [UInt8]?) {
        var found: UInt64 = 0
        var first: (text: ArraySlice<UInt8>, end: Int, length: Int)?
        var rest: JSONTexts? = texts.rest
        for text in sequence(first: texts.first, next: { _ in found == required ? nil : rest?.next() }) {
            folder.fold(text)
            for (bit, term) in terms.enumerated() where (required & ~found) >> bit & 1 == 1 {
                guard let end = term.end(in: folder.folded[...], where: mayStart) else { continue }
                found |= 1 << bit
                first = first ?? (text, end, term.bytes.count)
            }
        }
        guard found == required, let (text, end, length) = first else { return (found, nil) }
        return (found, Self.excerpt(of: text, end: folder.fold(text, upTo: end), length: length))
    }

    /// False if no value of the JSON text has one of these words. This is much faster than parsing it.
    mutating func mayFind(_ words: UInt64, in json: ArraySlice<UInt8>?) -> Bool {
        guard let json, !Self.escapes.contains(where: { $0.isIn(json) }) else { return true }
        folder.fold(json)
        return terms.indices.contains { words >> $0 & 1 == 1 && terms[$0].isIn(folder.folded[...]) }
    }

    /// False inside a word of digits, Latin, Greek or Cyrillic. Many other scripts have no spaces, or attach articles.
    private func mayStart(at offset: Int) -> Bool {
        guard folder.mode == .words, offset > 0 else { return true }
        let leads: [UInt8] = [
            folder.folded[offset], folder.folded[offset - (folder.folded[offset - 1] < 0x80 ? 1 : 2)],
        ]
        return !leads.allSatisfy { 0x30...0x39 ~= $0 || 0x61...0x7A ~= $0 || 0xC3...0xD4 ~= $0 }
    }

    /// Punctuation counts inside a word, as in `3.14`, but not around it.
    private static func words(of text: [UInt8]) -> [[UInt8]] {
        let isInner: (UInt8) -> Bool = { !"'.:_-".utf8.contains($0) }
        return text.split { $0 <= 0x20 || "\",;!?()[]*`".utf8.contains($0) }.compactMap { word in
            word.lastIndex(where: isInner).map { Array(word[...$0].drop { !isInner($0) }) }
        }
    }

    private static func excerpt(of text: ArraySlice<UInt8>, end: Int, length: Int) -> [UInt8] {
        var lower: Int = text.startIndex + max(0, end - length - context.before)
        var upper: Int = min(text.endIndex, text.startIndex + end + context.after)
        while lower > text.startIndex, UTF8.isContinuation(text[lower]) { lower -= 1 }
        while upper < text.endIndex, UTF8.isContinuation(text[upper]) { upper += 1 }
        let ellipsis: [UInt8] = Array("…".utf8)
        return (lower > text.startIndex ? ellipsis : []) + text[lower..<upper] + (upper < text.endIndex ? ellipsis : [])
    }
}
