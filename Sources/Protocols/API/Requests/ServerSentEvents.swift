import Bytes
public import HTTP
public import StateMachine

/// Encodes server-sent events (WHATWG HTML, section 9.2).
public enum ServerSentEvents {
    /// The head of a response that is a stream of events.
    public static let head = HTTPResponse(
        .ok, contentType: "text/event-stream",
        headers: [
            HTTPHeader("Cache-Control", "no-store"), HTTPHeader("X-Content-Type-Options", "nosniff"),
            // Keeps nginx from buffering the stream.
            HTTPHeader("X-Accel-Buffering", "no"),
        ])

    /// - Parameters:
    ///   - idSuffix: follows the position in the event's id.
    ///   - data: JSON without line breaks.
    public static func append(
        _ name: String, id: EventPosition?, idSuffix: String = "", data: [UInt8], to text: inout [UInt8]
    ) {
        // A reservation is exact, so one for each event would copy all earlier events.
        if text.isEmpty { text.reserveCapacity(data.count + 64) }
        text.append(contentsOf: "event: \(name)\n".utf8)
        if let id { text.append(contentsOf: "id: \(id)\(idSuffix)\n".utf8) }
        text.append(contentsOf: "data: ".utf8)
        append(json: data[...], to: &text)
        text.append(contentsOf: "\n\n".utf8)
    }

    /// Escapes U+0085, U+2028 and U+2029, at which the `splitlines` of Python ends a line. JSON has them only within strings.
    static func append(json: ArraySlice<UInt8>, to text: inout [UInt8]) {
        let bytes = json.span
        guard !isASCII(bytes) else { return text += json }
        var copied = 0
        for index in bytes.indices {
            let length: Int
            switch bytes[index] {
            case 0xC2 where index + 1 < bytes.count && bytes[index + 1] == 0x85: length = 2
            case 0xE2 where index + 2 < bytes.count && bytes[index + 1] == 0x80 && bytes[index + 2] | 1 == 0xA9:
                length = 3
            default: continue
            }
            if copied < index { text += json[json.startIndex + copied..<json.startIndex + index] }
            text += escapes[length == 2 ? 0 : bytes[index + 2] == 0xA8 ? 1 : 2]
            copied = index + length
        }
        text += json.dropFirst(copied)
    }

    /// The same for the document that `write` makes.
    @inline(__always)
    static func appendJSON(to text: inout [UInt8], _ write: (inout JSONWriter) -> Void) {
        let start = text.count
        JSONWriter.append(to: &text, write)
        if !isASCII(text.span.extracting(start...)) { escape(&text, from: start) }
    }

    private static func escape(_ text: inout [UInt8], from start: Int) {
        let json = Array(text[start...])
        text.removeLast(json.count)
        append(json: json[...], to: &text)
    }

    /// The compiler vectorizes this loop, and most text is ASCII.
    private static func isASCII(_ bytes: Span<UInt8>) -> Bool {
        var union: UInt8 = 0
        for index in bytes.indices { union |= bytes[index] }
        return union < 0x80
    }

    private static let escapes: [[UInt8]] = ["\\u0085", "\\u2028", "\\u2029"].map { Array($0.utf8) }

    /// - Parameter data: JSON without line breaks.
    static func event(_ name: String, id: EventPosition? = nil, data: [UInt8]) -> [UInt8] {
        var text: [UInt8] = []
        append(name, id: id, data: data, to: &text)
        return text
    }

    /// The last event of a stream that cannot continue.
    static func error(_ data: [UInt8]) -> [UInt8] { event("error", data: data) }

    /// An event that holds a JSON-RPC message.
    public static func message(_ json: [UInt8], id: EventPosition? = nil) -> [UInt8] {
        event("message", id: id, data: json)
    }

    /// An event without data, which only updates the client's `Last-Event-ID`.
    public static func place(_ id: EventPosition) -> [UInt8] { Array("id: \(id)\ndata:\n\n".utf8) }

    /// The event that names the path for the client's messages (MCP 2024-11-05, "HTTP with SSE").
    public static func endpoint(_ path: String) -> [UInt8] { Array("event: endpoint\ndata: \(path)\n\n".utf8) }

    /// A comment, which clients ignore. Sending it shows whether the connection is alive.
    public static let comment = Array(":\n\n".utf8)

    /// The last text when a node shuts down: clients should reconnect soon, to any node.
    static let goodbye = Array("retry: 100\n: the server stops\n\n".utf8)

    /// Sets the time after which a client reconnects.
    public static func retry(afterMilliseconds milliseconds: Int) -> [UInt8] {
        Array("retry: \(milliseconds)\n\n".utf8)
    }
}

extension EventPosition {
    /// Parses `REVISION.N`, the format of `id:` and `Last-Event-ID`; `nil` for anything else.
    public init?(id: String) {
        let parts = id.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, let revision = Decimal.number(parts[0]), let number = Decimal.number(parts[1]),
            let number = UInt32(exactly: number)
        else { return nil }
        self.init(revision: revision, number: number)
    }
}
