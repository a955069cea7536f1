import Bytes

/// The decoded strings and the numbers among the values of a JSON text, without the names of members. It accepts text
/// that is not strict JSON.
struct JSONTexts: Sequence, IteratorProtocol {
    /// Arrays, `false` and `null` have no tokens.
    enum Token {
        case open, close, `true`
        case name(ArraySlice<UInt8>), value(ArraySlice<UInt8>)
    }

    private var tokens: JSONTokenizer

    init(_ json: ArraySlice<UInt8>) { tokens = JSONTokenizer(Array(json)) }

    /// - Returns: valid UTF-8, if the JSON text is.
    mutating func next() -> ArraySlice<UInt8>? {
        while let token = nextToken() { if case .value(let text) = token { return text } }
        return nil
    }

    mutating func nextToken() -> Token? {
        while let (token, start) = tokens.nextToken() {
            switch token {
            case .byte("{"): return .open
            case .byte("}"): return .close
            case .byte("t"): return .true
            case .byte: continue
            case .number: return .value(tokens.bytes[start..<tokens.position])
            case .cutString: return .value(JSONTokenizer.unescaped(tokens.bytes.span.extracting((start + 1)...))[...])
            case .string(let hasEscapes):
                let text = tokens.bytes[start + 1..<tokens.position - 1]
                let decoded = hasEscapes ? JSONTokenizer.unescaped(text.span)[...] : text
                tokens.skipWhiteSpace()
                return tokens.peek == UInt8(ascii: ":") ? .name(decoded) : .value(decoded)
            }
        }
        return nil
    }
}
