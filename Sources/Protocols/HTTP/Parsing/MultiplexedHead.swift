/// Translates the fields of an HTTP/2 request into an HTTP/1.1 head (RFC 9113, sections 8.2 and 8.3).
///
/// It rejects every byte that could change the structure of that head. `RequestParser` applies all other rules.
struct MultiplexedHead {
    private static let pseudoNames: [[UInt8]] = [":method", ":path", ":authority", ":scheme"].map { Array($0.utf8) }
    private static let connectionNames: [[UInt8]] = [
        "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade",
    ].map { Array($0.utf8) }

    /// The values of `pseudoNames`.
    private var pseudoValues: [[UInt8]?] = [nil, nil, nil, nil]
    private var hasRegularField: Bool = false
    private var lines: [UInt8] = []
    private var cookies: [[UInt8]] = []
    /// The value of `content-length`.
    private(set) var length: [UInt8]?

    init(_ fields: [(name: [UInt8], value: [UInt8])]) throws(HTTPParseError) {
        for (name, value) in fields {
            guard value.allSatisfy(ASCII.isFieldContent) else {
                throw .badRequest("a header value contains a control character")
            }
            if name.first == UInt8(ascii: ":") { try addPseudoField(name, value) } else { try addField(name, value) }
        }
    }

    private mutating func addPseudoField(_ name: [UInt8], _ value: [UInt8]) throws(HTTPParseError) {
        guard let place = MultiplexedHead.pseudoNames.firstIndex(of: name), pseudoValues[place] == nil, !hasRegularField
        else { throw .badRequest("a pseudo-header field is unknown, is repeated, or follows a regular field") }
        pseudoValues[place] = value
    }

    private mutating func addField(_ name: [UInt8], _ value: [UInt8]) throws(HTTPParseError) {
        hasRegularField = true
        guard !name.isEmpty, name.allSatisfy({ ASCII.isToken($0) && ASCII.lowercased($0) == $0 }) else {
            throw .badRequest("a header name is not a token in lower case")
        }
        guard !MultiplexedHead.connectionNames.contains(name),
            !name.equals("te", in: name.indices) || value.equalsIgnoringCase("trailers", in: value.indices)
        else { throw .badRequest("HTTP/2 forbids the header field \(String(decoding: name, as: UTF8.self))") }
        if name.equals("cookie", in: name.indices) { return cookies.append(value) }
        if name.equals("content-length", in: name.indices) { length = value }
        if name.equals("host", in: name.indices), let authority = pseudoValues[2] {
            guard authority.map(ASCII.lowercased) == value.map(ASCII.lowercased) else {
                throw .badRequest("Host differs from :authority")
            }
            return
        }
        lines += name
        lines += ": ".utf8
        lines += value
        lines += "\r\n".utf8
    }

    /// The head, with its empty line.
    /// - Parameter isChunked: true if a body of unknown length follows.
    func text(isChunked: Bool) throws(HTTPParseError) -> [UInt8] {
        guard let method = pseudoValues[0], let path = pseudoValues[1], pseudoValues[3] != nil else {
            throw .badRequest("a request needs :method, :scheme and :path")
        }
        guard method.allSatisfy(ASCII.isToken) else { throw .badRequest(":method is not a token") }
        guard path.allSatisfy(ASCII.isVisible), path.first == UInt8(ascii: "/") || path == [UInt8(ascii: "*")] else {
            throw .badRequest(":path is not an absolute path of visible ASCII")
        }
        var text: [UInt8] = method
        text.reserveCapacity(path.count + lines.count + 128)
        text.append(ASCII.space)
        text += path
        text += " HTTP/1.1\r\n".utf8
        if let authority = pseudoValues[2] {
            text += "host: ".utf8
            text += authority
            text += "\r\n".utf8
        }
        text += lines
        if !cookies.isEmpty {
            text += "cookie: ".utf8
            text += cookies.joined(separator: "; ".utf8)
            text += "\r\n".utf8
        }
        if isChunked { text += "transfer-encoding: chunked\r\n".utf8 }
        text += "\r\n".utf8
        return text
    }
}
