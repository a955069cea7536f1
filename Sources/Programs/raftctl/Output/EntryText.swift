import Bytes

/// Formats entries of the API: `{"key","value" or "value_base64","revision"}`.
enum EntryText {
    static func key(of entry: JSONObject) -> [UInt8] {
        entry["key_base64"]?.string.flatMap(Base64.decode) ?? Array((entry["key"]?.string ?? "").utf8)
    }

    /// Key, revision and value as printable text.
    static func cells(_ entry: JSONObject) -> [String] {
        [
            ShownText.shown(key(of: entry), limit: 256),
            entry["revision"]?.uint64.map(String.init) ?? "-",
            entry.valueBytes.map { ShownText.shown($0) } ?? "-",
        ]
    }
}

extension JSONObject {
    /// The value, from `value` or `value_base64`.
    var valueBytes: [UInt8]? {
        self["value"]?.string.map { Array($0.utf8) } ?? self["value_base64"]?.string.flatMap { Base64.decode($0) }
    }

    /// Parses a JSON object; `nil` for anything else.
    init?(reading text: [UInt8]) {
        do {
            guard let object = try JSONParser.parse(text).object else { return nil }
            self = object
        } catch {
            return nil
        }
    }

    mutating func setValue(_ bytes: [UInt8]) {
        if UTF8Text.isValid(bytes) {
            self["value"] = .string(String(decoding: bytes, as: UTF8.self))
        } else {
            self["value_base64"] = .string(Base64.encode(bytes))
        }
    }
}

extension JSONValue {
    /// On one line.
    var text: String { String(decoding: encoded, as: UTF8.self) }
}
