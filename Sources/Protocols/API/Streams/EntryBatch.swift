import Bytes
import StateMachine

/// Encodes a range of entries as one JSON array, a step at a time, from the stored bytes.
struct EntryBatch {
    let indexes: Range<UInt64>
    /// The first entry that is not completely encoded.
    private(set) var current: UInt64
    /// The rest of that entry: JSON, or the contents of a string, which are yet to be escaped.
    private var parts: Deque<(bytes: ArraySlice<UInt8>, isText: Bool)> = Deque()
    /// The bytes of its parts that are encoded.
    private var encodedBytes: Int = 0

    init(_ indexes: Range<UInt64>) {
        self.indexes = indexes
        current = indexes.lowerBound
    }

    var isComplete: Bool { current == indexes.upperBound }

    /// Drops its references to the stored bytes. The next step finds them again.
    mutating func releaseEntry() { parts = Deque() }

    /// Appends to `text` until it has about `limit` bytes.
    /// - Precondition: the log has the entries from ``current`` on.
    mutating func encode(_ log: SessionView, as request: StreamRequest, limit: Int, into text: inout [UInt8]) {
        guard !indexes.isEmpty else { return text += "[]".utf8 }
        repeat {
            if parts.isEmpty { beginEntry(log[current], as: request, limit: limit, into: &text) }
            if !parts.isEmpty { encodePart(limit: limit, into: &text) }
            if parts.isEmpty { (current, encodedBytes) = (current + 1, 0) }
        } while !isComplete && text.count < limit
        if isComplete { text.append(UInt8(ascii: "]")) }
    }

    /// Encodes a small entry whole, and fills `parts` with what remains of a large one.
    private mutating func beginEntry(
        _ logged: LoggedSessionEntry, as request: StreamRequest, limit: Int, into text: inout [UInt8]
    ) {
        if encodedBytes == 0 { text.append(UInt8(ascii: current == indexes.lowerBound ? "[" : ",")) }
        // An escape has six bytes, and the names of the members have fewer than 160.
        guard 6 * logged.byteCount + 160 > limit else {
            return ServerSentEvents.appendJSON(to: &text) { json in
                Self.write(logged, as: request, to: &json) { $2.value($0, isText: $1) }
            }
        }
        split(logged, as: request, limit: limit)
        skipEncoded()
    }

    /// - Parameter payload: writes a value that may be large.
    private static func write(
        _ logged: LoggedSessionEntry, as request: StreamRequest, to json: inout JSONWriter,
        payload: (ArraySlice<UInt8>, _ isText: Bool, inout JSONWriter) -> Void
    ) {
        if request.sendsValues, let message = logged.message {
            payload(message.data, message.isOpaque && !isJSON(message.data), &json)
        } else {
            json.beginObject()
            request.fields.write(logged, omitsUnused: true, to: &json, payload: payload)
            json.endObject()
        }
    }

    /// Encodes an entry, except for its texts of more than `limit` bytes.
    private mutating func split(_ logged: LoggedSessionEntry, as request: StreamRequest, limit: Int) {
        var json = JSONWriter(reserving: 96 + min(logged.byteCount, limit))
        var gaps: [(offset: Int, bytes: ArraySlice<UInt8>, isText: Bool)] = []
        Self.write(logged, as: request, to: &json) { bytes, isText, json in
            guard bytes.count > limit else { return json.value(bytes, isText: isText) }
            json.value([], isText: isText)
            gaps.append((json.bytes.count - (isText ? 1 : 0), bytes, isText))
        }
        var start = 0
        for gap in gaps {
            if start < gap.offset { parts.append((json.bytes[start..<gap.offset], false)) }
            parts.append((gap.bytes, gap.isText))
            start = gap.offset
        }
        parts.append((json.bytes[start...], false))
    }

    /// True if a short `data_text` is one line of JSON, apart from lone surrogates: a token may be half an emoji.
    private static func isJSON(_ text: ArraySlice<UInt8>) -> Bool {
        guard text.count <= JSONParser.inlineBytes, text.allSatisfy({ $0 >= 0x20 }), text.first != 0xEF else {
            return false
        }
        var strict = Array(text)
        for index in strict.indices.dropFirst(2)
        where strict[index] | 0x20 == UInt8(ascii: "d") && strict[index - 2..<index].elementsEqual("\\u".utf8) {
            strict[index] = UInt8(ascii: "0")
        }
        // discarded: other text is sent as a string
        return (try? JSONParser.parse(strict, maxDepth: 48)) != nil
    }

    private mutating func skipEncoded() {
        var remaining = encodedBytes
        while remaining > 0 {
            let (bytes, isText) = parts.removeFirst()
            if remaining < bytes.count { parts.prepend((bytes.dropFirst(remaining), isText)) }
            remaining -= bytes.count
        }
    }

    private mutating func encodePart(limit: Int, into text: inout [UInt8]) {
        let (bytes, isText) = parts.removeFirst()
        var end = min(bytes.endIndex, bytes.startIndex + limit)
        // Escaping needs whole characters.
        while end < bytes.endIndex, bytes[end] & 0xC0 == 0x80 { end += 1 }
        encodedBytes += end - bytes.startIndex
        if end < bytes.endIndex { parts.prepend((bytes[end...], isText)) }
        guard isText else { return ServerSentEvents.append(json: bytes[..<end], to: &text) }
        var json = JSONWriter()
        json.value(utf8: bytes[..<end])
        ServerSentEvents.append(json: json.bytes.dropFirst().dropLast(), to: &text)
    }
}
