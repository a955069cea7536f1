import Bytes

/// Parses the head of a request, and checks the rules for the head as a whole (RFC 9112, section 3).
enum RequestHead {
    /// - Parameters:
    ///   - bytes: the head, every line with its CR LF.
    ///   - start: the offset of the request line.
    ///   - lineCount: the number of lines, the request line included.
    static func parse(
        _ bytes: [UInt8], from start: Int, lineCount: Int
    ) throws(HTTPParseError) -> (request: HTTPRequest, framing: MessageFraming) {
        let line = try RequestLine(bytes, from: start)
        let fields = try HeaderFieldParser.parse(bytes, from: line.end, count: lineCount - 1)
        let headers = HTTPHeaders(bytes: bytes, fields: fields)
        let framing = try MessageFraming(headers)
        if let host = framing.host {
            guard bytes[host].allSatisfy(isAuthority) else {
                throw .badRequest("Host is not a host with an optional port")
            }
        } else if line.version == .http11 {
            throw .badRequest("Host is missing")
        }
        guard line.version == .http11 || !framing.isChunked else {
            throw .badRequest("HTTP/1.0 does not support Transfer-Encoding")
        }
        let target = try RequestTarget.split(bytes, line.target, method: line.method)
        let request = HTTPRequest(
            method: line.method, version: line.version, headers: headers, keepAlive: framing.keepsAlive(line.version),
            methodRange: line.methodRange, pathRange: target.path, queryRange: target.query,
            authorityRange: target.authority ?? framing.host
        )
        return (request, framing)
    }

    /// True for the bytes that `host:port` may have: no blank, comma, slash or `@`.
    static func isAuthority(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "/"), UInt8(ascii: "?"), UInt8(ascii: "#"), UInt8(ascii: "@"), UInt8(ascii: ","),
            UInt8(ascii: "\\"), UInt8(ascii: "\""), UInt8(ascii: "<"), UInt8(ascii: ">"):
            false
        default: ASCII.isVisible(byte)
        }
    }
}

/// `method SP target SP version CR LF`, with exactly these two spaces.
private struct RequestLine {
    let method: HTTPMethod
    let methodRange: Range<Int>
    let target: Range<Int>
    let version: HTTPVersion
    /// The offset of the first header line.
    let end: Int

    init(_ bytes: [UInt8], from start: Int) throws(HTTPParseError) {
        let span = bytes.span
        var position = start
        while ASCII.isToken(span[position]) { position += 1 }
        methodRange = start..<position
        guard !methodRange.isEmpty, span[position] == ASCII.space else {
            throw .badRequest("the request line does not start with a method and one space")
        }
        position += 1
        let targetStart = position
        position = span.endOfVisible(from: position)
        target = targetStart..<position
        guard !target.isEmpty, span[position] == ASCII.space else {
            throw .badRequest("the request target is not visible ASCII between two spaces")
        }
        position += 1
        version = try RequestLine.version(bytes, at: position)
        end = position + 10
        method = HTTPMethod(bytes, in: methodRange)
    }

    /// Parses the version, which takes eight bytes such as `HTTP/1.1`, and checks the line end.
    private static func version(_ bytes: [UInt8], at start: Int) throws(HTTPParseError) -> HTTPVersion {
        guard let version = try HTTPVersion(bytes, at: start, endsIn: ASCII.carriageReturn) else {
            throw .badRequest("the request line does not end in an HTTP version")
        }
        guard bytes[start + 9] == ASCII.lineFeed else { throw .badRequest("the request line contains a bare CR") }
        return version
    }
}

/// Parses the four forms of a request target (RFC 9112, section 3.2).
extension RequestTarget {
    /// Splits a target of visible ASCII into its parts.
    ///
    /// - Throws: 501 for CONNECT, which is for proxies; 400 for a target of none of the forms.
    static func split(
        _ bytes: [UInt8], _ target: Range<Int>, method: HTTPMethod
    ) throws(HTTPParseError) -> (path: Range<Int>, query: Range<Int>?, authority: Range<Int>?) {
        guard method != .connect else {
            throw HTTPParseError(.notImplemented, "CONNECT is not supported: this server is not a proxy")
        }
        if bytes[target.lowerBound] == UInt8(ascii: "/") {
            let (path, query) = try splitQuery(bytes, target)
            return (path, query, nil)
        }
        if method == .options, bytes.equals("*", in: target) { return (target, nil, nil) }
        return try splitAbsolute(bytes, target)
    }

    private static func splitAbsolute(
        _ bytes: [UInt8], _ target: Range<Int>
    ) throws(HTTPParseError) -> (path: Range<Int>, query: Range<Int>?, authority: Range<Int>?) {
        // The scheme does not matter: on a port with TLS it is https.
        let scheme = ["http://", "https://"].first { scheme in
            target.count > scheme.utf8.count
                && bytes.equalsIgnoringCase(scheme, in: target.lowerBound..<target.lowerBound + scheme.utf8.count)
        }
        guard let start = scheme.map({ target.lowerBound + $0.utf8.count }) else {
            throw .badRequest("the request target is neither a path nor an http URI")
        }
        let rest = bytes[start..<target.upperBound]
        let end = rest.firstIndex { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "?") } ?? target.upperBound
        guard end > start, bytes[start..<end].allSatisfy(RequestHead.isAuthority) else {
            throw .badRequest("the request target has no valid host")
        }
        let (path, query) = try splitQuery(bytes, end..<target.upperBound)
        // An empty path means "/". The range of the last slash of "http://" is used for it.
        return (path.isEmpty ? start - 1..<start : path, query, start..<end)
    }

    private static func splitQuery(
        _ bytes: [UInt8], _ range: Range<Int>
    ) throws(HTTPParseError) -> (path: Range<Int>, query: Range<Int>?) {
        let target = bytes.span.extracting(first: range.upperBound)
        guard target.firstIndex(of: UInt8(ascii: "#"), from: range.lowerBound) == nil else {
            throw .badRequest("the request target contains a fragment")
        }
        guard let mark = target.firstIndex(of: UInt8(ascii: "?"), from: range.lowerBound) else { return (range, nil) }
        return (range.lowerBound..<mark, mark + 1..<range.upperBound)
    }
}

extension HTTPVersion {
    /// Parses `HTTP/x.y`, which the byte `terminator` must follow; nil if that is not there.
    ///
    /// - Throws: 505 for an unsupported version.
    init?(_ bytes: [UInt8], at start: Int, endsIn terminator: UInt8) throws(HTTPParseError) {
        guard bytes.count >= start + 10, bytes.equals("HTTP/", in: start..<start + 5), ASCII.isDigit(bytes[start + 5]),
            bytes[start + 6] == UInt8(ascii: "."), ASCII.isDigit(bytes[start + 7]), bytes[start + 8] == terminator
        else { return nil }
        switch (bytes[start + 5], bytes[start + 7]) {
        case (UInt8(ascii: "1"), UInt8(ascii: "1")): self = .http11
        case (UInt8(ascii: "1"), UInt8(ascii: "0")): self = .http10
        default: throw HTTPParseError(.versionNotSupported, "only HTTP/1.1 and HTTP/1.0 are supported")
        }
    }
}
