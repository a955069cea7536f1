import Bytes

/// Decodes the chunked transfer coding (RFC 9112, section 7.1) incrementally.
struct ChunkedDecoder {
    private enum State {
        case size, chunkExtension, sizeLineFeed, data, dataReturn, dataLineFeed, trailers
    }

    /// True once the body is complete, if a trailer has its digest.
    private(set) var hasDigestTrailer = false
    private var state = State.size
    /// The chunk size read so far, then the number of bytes left of the chunk.
    private var remaining = 0
    private var digits = 0
    private var extensionBytes = 0
    private var trailers: SectionReader
    private let bodyLimit: Int
    private let extensionLimit: Int

    init(bodyLimit: Int, limits: HTTPLimits) {
        self.bodyLimit = bodyLimit
        extensionLimit = limits.chunkExtensionBytes
        trailers = SectionReader(.trailer, limits: limits)
    }

    /// Decodes `input` from `offset` on, appends the content to `body`, and moves `offset` past the bytes read.
    ///
    /// - Returns: true if the body is complete.
    /// - Throws: 413 as soon as a chunk size exceeds the limit of the body, 400 for a malformed coding.
    mutating func decode(
        _ input: Span<UInt8>, from offset: inout Int, into body: inout [UInt8]
    ) throws(HTTPParseError) -> Bool {
        while offset < input.count {
            if state == .data {
                takeData(input, &offset, &body)
            } else if state == .trailers {
                guard try trailers.read(input, from: &offset) else { return false }
                let fields = try HeaderFieldParser.parse(trailers.bytes, from: 0, count: trailers.lineCount)
                let headers = HTTPHeaders(bytes: trailers.bytes, fields: fields)
                hasDigestTrailer = headers.contains("content-digest") || headers.contains("repr-digest")
                return true
            } else {
                try step(input[offset], bodyBytes: body.count)
                offset += 1
            }
        }
        return false
    }

    private mutating func takeData(_ input: Span<UInt8>, _ offset: inout Int, _ body: inout [UInt8]) {
        let count = min(remaining, input.count - offset)
        body.append(input, in: offset..<offset + count)
        offset += count
        remaining -= count
        if remaining == 0 { state = .dataReturn }
    }

    private mutating func step(_ byte: UInt8, bodyBytes: Int) throws(HTTPParseError) {
        switch state {
        case .size: try takeSizeByte(byte, bodyBytes: bodyBytes)
        case .chunkExtension:
            if byte == ASCII.carriageReturn { return state = .sizeLineFeed }
            extensionBytes += 1
            guard ASCII.isFieldContent(byte) else {
                throw .badRequest("a chunk extension contains a control character")
            }
            guard extensionBytes <= extensionLimit else {
                throw .badRequest("more than \(extensionLimit) bytes of chunk extensions")
            }
        case .sizeLineFeed:
            guard byte == ASCII.lineFeed else { throw .badRequest("a chunk size must end in CR LF") }
            state = remaining == 0 ? .trailers : .data
        case .dataReturn:
            guard byte == ASCII.carriageReturn else { throw .badRequest("a chunk is longer than its size") }
            state = .dataLineFeed
        case .dataLineFeed:
            guard byte == ASCII.lineFeed else { throw .badRequest("a chunk must end in CR LF") }
            state = .size
            digits = 0
        case .data, .trailers: invariantFailure("taken in bulk")
        }
    }

    private mutating func takeSizeByte(_ byte: UInt8, bodyBytes: Int) throws(HTTPParseError) {
        if let digit = Hex.value(ofDigit: byte) {
            digits += 1
            // 15 digits fit an `Int`.
            guard digits <= 15 else { throw .badRequest("a chunk size has more than 15 digits") }
            remaining = remaining << 4 | Int(digit)
            guard remaining <= bodyLimit - bodyBytes else {
                throw HTTPParseError(.contentTooLarge, "the body is larger than \(bodyLimit) bytes")
            }
            return
        }
        guard digits > 0 else { throw .badRequest("a chunk has no size") }
        switch byte {
        case ASCII.carriageReturn: state = .sizeLineFeed
        case UInt8(ascii: ";"): state = .chunkExtension
        default: throw .badRequest("a chunk size is not a hexadecimal number")
        }
    }
}
