import Bytes
import StateMachine

/// The names of the members of an export's lines, and of the responses that an export is made from.
enum Field: String, CaseIterable {
    case type, format, version, complete
    case session, entries, state, ttl, closed
    case firstIndex = "first_index"
    case changedAt = "changed_at"
    case index, timestamp, id, data, code, meta
    case dataText = "data_text"
    case inputHeap = "input_heap"
    case outputHeap = "output_heap"
    case outputFS = "output_fs"
    case key, value
    case keyBase64 = "key_base64"
    case valueBase64 = "value_base64"
    case fileSize = "file_size"
    case dataBase64 = "data_base64"
    case heap, size, tags
    case contentType = "content_type"
    case name, next, epoch, revision, sessions, leases, keys, results
    case nextIndex = "next_index"

    /// Grouped by length.
    private static let names: [[(text: [UInt8], field: Field)]] = (0..<16).map { length in
        allCases.map { (Array($0.rawValue.utf8), $0) }.filter { $0.0.count == length }
    }

    init?(_ text: ArraySlice<UInt8>) {
        guard text.count < Self.names.count,
            let found = Self.names[text.count].first(where: { $0.text.elementsEqual(text) })
        else { return nil }
        self = found.field
    }
}

/// A JSON object whose values are still text. A null member counts as absent, except for `data`.
struct Fields {
    /// The objects of the array that was named as `list`.
    private(set) var items: [Fields] = []
    private var members: [(field: Field, text: ArraySlice<UInt8>)] = []
    private var unknownName: ArraySlice<UInt8>?

    /// Accepts what Python and JavaScript write, and the cluster stores only as text: lone surrogates, duplicate names,
    /// `NaN` and `Infinity`.
    init(_ text: ArraySlice<UInt8>, list: Field? = nil) throws {
        var tokens = JSONTokenizer(Array(text))
        tokens.skipWhiteSpace()
        try self.init(&tokens, list: list)
        try tokens.skipEnd()
    }

    private init(_ tokens: inout JSONTokenizer, list: Field?) throws {
        guard try tokens.skipOpening("{", "}") else { return }
        members.reserveCapacity(8)
        repeat { try readMember(&tokens, list: list) } while try tokens.skipSeparator(or: "}")
    }

    private mutating func readMember(_ tokens: inout JSONTokenizer, list: Field?) throws {
        let opening = tokens.position
        try tokens.skipString()
        let name = tokens.bytes[opening + 1..<tokens.position - 1]
        let field = Field(name)
        try tokens.skipColon()
        if list != nil, field == list {
            guard try tokens.skipOpening("[", "]") else { return }
            repeat { items.append(try Fields(&tokens, list: nil)) } while try tokens.skipSeparator(or: "]")
            return
        }
        let start = tokens.position
        try tokens.skipValue(maxDepth: 1000, allowsNaN: true)
        let text = tokens.bytes[start..<tokens.position]
        guard !text.isNull || field == .data else { return }
        if let field { members.append((field, text)) } else { unknownName = name }
    }

    subscript(field: Field) -> ArraySlice<UInt8>? { members.last { $0.field == field }?.text }

    /// Replaces the value of a member by a string.
    mutating func set(_ field: Field, text: [UInt8]) { members.append((field, text.quoted[...])) }

    /// Rejects other members, since a misspelled one would be lost.
    func allow(_ allowed: [Field]) throws {
        let other = members.first { !allowed.contains($0.field) && !$0.text.isNull }?.field.rawValue
        guard let name = unknownName ?? other.map({ ArraySlice($0.utf8) }) else { return }
        let expected = allowed.map(\.rawValue).joined(separator: ", ")
        throw ExportFailure("the field \(Array(name).shown) is unknown: expected \(expected)")
    }

    /// A string as UTF-8.
    func text(_ field: Field) throws -> [UInt8]? {
        try read(field, "a string without lone surrogates") { text in
            guard text.first == UInt8(ascii: "\"") else { return nil }
            let isPlain = text.span.endOfPlainJSON(from: 1) == text.count - 1
            return isPlain ? Array(text.dropFirst().dropLast()) : text.parsed?.string.map { Array($0.utf8) }
        }
    }

    func bytes(_ base64: Field) throws -> [UInt8]? {
        try read(base64, "Base64 with padding") { text in
            guard text.first == UInt8(ascii: "\"") else { return nil }
            return Base64.decode(text.dropFirst().dropLast()) ?? text.parsed?.string.flatMap(Base64.decode)
        }
    }

    /// The bytes that are given either as text or in Base64.
    func bytes(_ field: Field, or base64: Field) throws -> [UInt8] {
        let decoded = try bytes(base64)
        guard decoded == nil || self[field] == nil, let bytes = try decoded ?? text(field) else {
            throw ExportFailure("give either `\(field.rawValue)` or `\(base64.rawValue)`")
        }
        return bytes
    }

    func number(_ field: Field) throws -> UInt64? {
        try read(field, "a whole number") { text in
            UInt64(String(decoding: text, as: UTF8.self)) ?? text.parsed?.double.flatMap(UInt64.init(exactly:))
        }
    }

    /// Unix time in milliseconds.
    func time(_ field: Field) throws -> UInt64? {
        try read(field, "a valid time since 1970, such as \"2026-01-02T03:04:05Z\"") { text in
            UTCTime.milliseconds(String(decoding: text.dropFirst().dropLast(), as: UTF8.self))
                ?? text.parsed?.string.flatMap(UTCTime.milliseconds)
        }
    }

    /// `ttl` in milliseconds.
    func ttl(maximumSeconds: UInt64 = 9_000_000_000) throws -> UInt64? {
        try read(.ttl, "1 to \(maximumSeconds) seconds") { text in
            guard let seconds = text.parsed?.double, 1...Double(maximumSeconds) ~= seconds else { return nil }
            return UInt64((seconds * 1000).rounded())
        }
    }

    func closure() throws -> SessionClosure? {
        try read(.closed, #"an object such as {"reason":null,"stopped":false}"#) { text in
            guard let object = text.parsed?.object,
                object.members.allSatisfy({
                    $0.value.isNull
                        || ($0.key == "reason" ? $0.value.string != nil : $0.key == "stopped" && $0.value.bool != nil)
                })
            else { return nil }
            return SessionClosure(
                reason: object["reason"]?.string.map { Array($0.utf8) }, isStopped: object["stopped"]?.bool ?? false)
        }
    }

    func object(_ field: Field) throws -> JSONObject? {
        try read(field, "an object without lone surrogates, duplicate names or NaN") { $0.parsed?.object }
    }

    private func read<Value>(
        _ field: Field, _ expected: @autoclosure () -> String, _ decode: (ArraySlice<UInt8>) -> Value?
    ) throws -> Value? {
        guard let text = self[field] else { return nil }
        guard let value = decode(text) else { throw ExportFailure("`\(field.rawValue)` must be \(expected())") }
        return value
    }
}

extension ArraySlice<UInt8> {
    /// Of the text of a JSON value.
    var isNull: Bool { first == UInt8(ascii: "n") }

    /// `nil` unless the text is strict JSON.
    var parsed: JSONValue? {
        // discarded: the caller says what was expected
        try? JSONParser.parse(self)
    }
}

// Unlike `JSONWriter`, these append to a buffer that holds many documents.
extension [UInt8] {
    /// Appends a member after a comma; nothing for `nil`.
    mutating func append(_ field: Field, json: ArraySlice<UInt8>?) {
        guard let json else { return }
        append(UInt8(ascii: ","))
        append(UInt8(ascii: "\""))
        append(contentsOf: field.rawValue.utf8)
        append(UInt8(ascii: "\""))
        append(UInt8(ascii: ":"))
        append(contentsOf: json)
    }

    mutating func append(_ field: Field, text: [UInt8]?) { append(field, json: text?.quoted[...]) }

    mutating func append(_ field: Field, number: UInt64?) {
        append(field, json: number.map { ArraySlice(String($0).utf8) })
    }

    mutating func append(_ field: Field, time: UInt64?) {
        append(field, text: time.map { Array(UTCTime.text(milliseconds: $0).utf8) })
    }

    /// UTF-8 as a JSON string.
    var quoted: [UInt8] {
        var json = JSONWriter(reserving: count + 2)
        json.value(utf8: self)
        return json.bytes
    }

    /// A name for messages: quoted, with control characters escaped.
    var shown: String {
        UTF8Text.isValid(self) ? String(decoding: quoted, as: UTF8.self) : "base64:" + Base64.encode(self)
    }
}

extension JSONValue {
    /// A duration as a number of seconds.
    init(milliseconds: UInt64) {
        self = milliseconds.isMultiple(of: 1000) ? JSONValue(milliseconds / 1000) : .number(Double(milliseconds) / 1000)
    }
}
