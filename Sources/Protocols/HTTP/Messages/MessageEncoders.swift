import Bytes

/// Encodes requests (RFC 9112, sections 2 and 3).
public enum RequestEncoder {
    /// Appends `request` to `output`.
    ///
    /// - Parameters:
    ///   - headers: further header fields.
    ///   - authority: `host:port` for the `Host` header.
    ///   - withBody: false if the caller sends the body itself.
    public static func append(
        _ request: HTTPClientRequest, _ headers: [HTTPHeader] = [], authority: String, withBody: Bool = true,
        to output: inout [UInt8]
    ) {
        let body: [UInt8] = withBody ? request.body : []
        output.reserveCapacity(output.count + request.target.utf8.count + body.count + 256)
        output.append(atMost: request.target.utf8.count + 20) { line in
            line.append(utf8: request.method.name)
            line.append(" ")
            line.append(utf8: request.target)
            line.append(" HTTP/1.1\r\n")
        }
        output.appendHeader("Host", authority)
        switch request.framing {
        case .whole:
            if !request.body.isEmpty || request.method.meansBody { output.appendContentLength(request.body.count) }
        case .parts(let length): output.appendContentLength(length)
        case .chunked: output.appendHeader("Transfer-Encoding", "chunked")
        }
        for header in request.headers { output.appendHeader(header.name, header.value) }
        for header in headers { output.appendHeader(header.name, header.value) }
        output.append("\r\n")
        output.append(contentsOf: body)
    }

    /// The next part of a body that follows its head, as it is sent. An empty part is the end.
    public static func encode(part: [UInt8], of request: HTTPClientRequest) -> [UInt8] {
        guard case .chunked = request.framing else { return part }
        var output = part.isEmpty ? Array("0\r\n\r\n".utf8) : []
        output.appendPart(part, isChunk: true)
        return output
    }
}

extension HTTPMethod {
    /// True if an empty body needs `Content-Length: 0` (RFC 9110, section 8.6).
    fileprivate var meansBody: Bool { self == .post || self == .put || self == .patch }
}

/// Encodes responses (RFC 9112, sections 2 and 4).
public enum ResponseEncoder {
    /// The `Connection` option of a response.
    public enum Connection: Sendable {
        /// The connection stays open, which is the default of HTTP/1.1: no header is sent.
        case goesOn
        /// The connection stays open, for an HTTP/1.0 client that asked for it: `Connection: keep-alive`.
        case keepAlive
        case close
    }

    /// Appends `response` to `output`.
    ///
    /// - Parameters:
    ///   - headers: further header fields.
    ///   - isHead: true for the response to HEAD, which has the length of the body but no body.
    public static func append(
        _ response: HTTPResponse, _ headers: [HTTPHeader] = [], _ common: CommonHeaders? = nil, isHead: Bool,
        connection: Connection, to output: inout [UInt8]
    ) {
        let status = response.status
        let body = response.body
        let bodyBytes = status.allowsBody && !isHead ? body.count : 0
        output.reserveCapacity(output.count + bodyBytes + 256)
        appendStart(response, to: &output)
        if status.allowsBody { output.appendContentLength(body.count) }
        appendRest(response, headers, common, connection, to: &output)
        if bodyBytes > 0 { output.append(contentsOf: body) }
    }

    /// Appends the head of a response whose body follows as a stream.
    ///
    /// - Parameter isChunked: true if the body is chunked, false if it has `length` or ends with the connection.
    static func appendHead(
        _ head: HTTPResponse, _ headers: [HTTPHeader], _ common: CommonHeaders?, length: Int?, isChunked: Bool,
        connection: Connection,
        to output: inout [UInt8]
    ) {
        appendStart(head, to: &output)
        if let length { output.appendContentLength(length) }
        if isChunked { output.appendHeader("Transfer-Encoding", "chunked") }
        appendRest(head, headers, common, connection, to: &output)
    }

    /// The head of a response as the fields of HTTP/2 (RFC 9113, section 8.3.2).
    public static func fields(
        of response: HTTPResponse, _ headers: [HTTPHeader], _ common: CommonHeaders, length: Int?
    ) -> [(name: String, value: String)] {
        var fields: [(name: String, value: String)] = [(":status", String(response.status.code))]
        if let contentType = response.contentType { fields.append(("content-type", contentType)) }
        if let length { fields.append(("content-length", String(length))) }
        for header in common.headers + response.headers + headers {
            fields.append((header.name.lowercased(), header.value))
        }
        return fields
    }

    /// The status line and the content type.
    private static func appendStart(_ response: HTTPResponse, to output: inout [UInt8]) {
        if response.status == .ok {
            output.append("HTTP/1.1 200 OK\r\n")
        } else {
            let reason = response.status.reason
            let code = UInt64(response.status.code)
            output.append(atMost: reason.utf8.count + 20) { line in
                line.append("HTTP/1.1 ")
                line.appendDecimal(code, digitCount: code.decimalDigitCount)
                line.append(" ")
                line.append(utf8: reason)
                line.append("\r\n")
            }
        }
        if let contentType = response.contentType { output.appendHeader("Content-Type", contentType) }
    }

    /// The other headers, and the empty line.
    private static func appendRest(
        _ response: HTTPResponse, _ headers: [HTTPHeader], _ common: CommonHeaders?, _ connection: Connection,
        to output: inout [UInt8]
    ) {
        if let common { output.append(contentsOf: common.lines) }
        for header in response.headers { output.appendHeader(header.name, header.value) }
        for header in headers { output.appendHeader(header.name, header.value) }
        switch connection {
        case .goesOn: break
        case .keepAlive: output.append("Connection: keep-alive\r\n")
        case .close: output.append("Connection: close\r\n")
        }
        output.append("\r\n")
    }
}

extension [UInt8] {
    fileprivate mutating func append(_ text: StaticString) {
        append(atMost: text.utf8CodeUnitCount) { $0.append(text) }
    }

    /// Appends `name: value` and the line end.
    fileprivate mutating func appendHeader(_ name: String, _ value: String) {
        append(atMost: name.utf8.count + value.utf8.count + 4) { line in
            line.append(utf8: name)
            line.append(": ")
            line.append(utf8: value)
            line.append("\r\n")
        }
    }

    /// Appends `Content-Length` and the line end.
    fileprivate mutating func appendContentLength(_ count: Int) {
        let digitCount = UInt64(count).decimalDigitCount
        append(atMost: digitCount + 18) { line in
            line.append("Content-Length: ")
            line.appendDecimal(UInt64(count), digitCount: digitCount)
            line.append("\r\n")
        }
    }
}
