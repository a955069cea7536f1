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

    /// - Parameter data: JSON without line breaks.
    public static func append(_ name: String, id: EventPosition?, data: [UInt8], to text: inout [UInt8]) {
        text.reserveCapacity(text.count + data.count + 64)
        text.append(contentsOf: "event: \(name)\n".utf8)
        if let id { text.append(contentsOf: "id: \(id)\n".utf8) }
        text.append(contentsOf: "data: ".utf8)
        append(json: data[...], to: &text)
        text.append(contentsOf: "\n\n".utf8)
    }

    /// Escapes U+0085, U+2028 and U+2029, at which the `splitlines` of Python ends a line. JSON has them only within strings.
    static func append(json: ArraySlice<UInt8>, to text: inout [UInt8]) {
        var rest = json
        while let start = rest.firstIndex(where: { $0 == 0xC2 || $0 == 0xE2 }) {
            text.append(contentsOf: rest[..<start])
            let separator = separators.first { rest[start...].starts(with: $0.utf8) }
            text.append(contentsOf: separator?.escape.utf8 ?? "".utf8)
            if separator == nil { text.append(rest[start]) }
            rest = rest[(start + (separator?.utf8.count ?? 1))...]
        }
        text.append(contentsOf: rest)
    }

    private static let separators: [(utf8: [UInt8], escape: String)] = [
        ([0xC2, 0x85], "\\u0085"), ([0xE2, 0x80, 0xA8], "\\u2028"), ([0xE2, 0x80, 0xA9], "\\u2029"),
    ]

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
