import Bytes

/// Collects the lines of a head or a trailer section incrementally, up to the empty line.
///
/// Lines must end in CR LF. RFC 9112, section 2.2, allows a bare LF, but parsers that disagree about it make request smuggling possible.
/// The limits depend on positions alone, so the result does not depend on how the input is split.
struct SectionReader {
    enum Kind { case head, trailer }

    /// All bytes read so far.
    private(set) var bytes: [UInt8] = []
    /// The number of lines before the empty one.
    private(set) var lineCount = 0
    /// The offset of the first line in `bytes`: 2 if an empty line came before a request.
    private(set) var firstLineStart = 0

    private let kind: Kind
    private let limits: HTTPLimits
    private var lineStart = 0
    private var secondLineStart = 0

    init(_ kind: Kind, limits: HTTPLimits) {
        self.kind = kind
        self.limits = limits
    }

    var isEmpty: Bool { bytes.isEmpty }

    /// Reads lines of `input` from `offset` on, and moves `offset` past the bytes read.
    ///
    /// - Returns: true if the section is complete.
    /// - Complexity: O(bytes read).
    mutating func read(_ input: Span<UInt8>, from offset: inout Int) throws(HTTPParseError) -> Bool {
        let start = offset
        let shift = bytes.count - start
        while let lineFeed = input.firstIndex(of: ASCII.lineFeed, from: offset) {
            let length = lineFeed + shift - lineStart
            try checkLimits(lineLength: length, sectionEnd: lineFeed + shift + 1)
            let before = lineFeed > start ? input[lineFeed - 1] : bytes.last
            guard length > 0, before == ASCII.carriageReturn else {
                throw .badRequest("a line must end in CR LF, not in a bare LF")
            }
            offset = lineFeed + 1
            if length == 1, !isLeadingEmptyLine {
                bytes.append(input, in: start..<offset)
                return true
            }
            beginLine(at: offset + shift, afterEmpty: length == 1)
            guard lineCount <= limits.headerCount + (kind == .head ? 1 : 0) else {
                throw HTTPParseError(.headerFieldsTooLarge, "more than \(limits.headerCount) header fields")
            }
        }
        offset = input.count
        bytes.append(input, in: start..<offset)
        try checkLimits(lineLength: bytes.count - lineStart, sectionEnd: bytes.count)
        return false
    }

    /// Returns the complete section, and starts the next one.
    mutating func take() -> (bytes: [UInt8], firstLineStart: Int, lineCount: Int) {
        defer { self = SectionReader(kind, limits: limits) }
        return (bytes, firstLineStart, lineCount)
    }

    /// One empty line before a request is ignored (RFC 9112, section 2.2).
    private var isLeadingEmptyLine: Bool { kind == .head && lineCount == 0 && firstLineStart == 0 }

    private mutating func beginLine(at position: Int, afterEmpty: Bool) {
        lineStart = position
        if afterEmpty {
            firstLineStart = position
        } else {
            lineCount += 1
            if lineCount == 1 { secondLineStart = position }
        }
    }

    /// - Parameter lineLength: the length of the line so far, with CR, without LF.
    private func checkLimits(lineLength: Int, sectionEnd: Int) throws(HTTPParseError) {
        switch kind {
        case .head where lineCount == 0:
            guard lineLength <= limits.startLineBytes + 1 else {
                throw HTTPParseError(.uriTooLong, "the start line is longer than \(limits.startLineBytes) bytes")
            }
        case .head:
            guard sectionEnd - secondLineStart <= limits.headerSectionBytes else {
                throw HTTPParseError(
                    .headerFieldsTooLarge, "the header section is larger than \(limits.headerSectionBytes) bytes"
                )
            }
        case .trailer:
            guard sectionEnd <= limits.trailerSectionBytes else {
                throw HTTPParseError(
                    .headerFieldsTooLarge, "the trailer section is larger than \(limits.trailerSectionBytes) bytes"
                )
            }
        }
    }
}
