public import Bytes
import DataFiles
import HTTP
public import StateMachine

extension [UInt8] {
    /// A JSON object with the members that `write` writes.
    public static func object(reserving capacity: Int = 64, _ write: (inout JSONWriter) -> Void) -> [UInt8] {
        var json = JSONWriter(reserving: capacity)
        json.object(write)
        return json.bytes
    }

    /// `{"error": …, "code": …}` and the members that `write` adds.
    static func error(_ message: String, code: String, _ write: (inout JSONWriter) -> Void = { _ in }) -> [UInt8] {
        .object(reserving: message.utf8.count + 64) { json in
            json.pair("error", message)
            json.pair("code", code)
            write(&json)
        }
    }
}

extension HTTPResponse {
    /// A response whose body is an object that `write` fills in when the response is encoded. Until then only the values that `write`
    /// captures take memory.
    static func object(
        _ status: HTTPStatus = .ok, reserving capacity: Int = 64,
        _ write: @escaping @Sendable (inout JSONWriter) -> Void
    ) -> HTTPResponse {
        .json(status, late: { .object(reserving: capacity, write) }, byteCount: capacity)
    }

    /// The response to a deletion.
    static func deleted(_ revision: UInt64, _ deleted: Bool) -> HTTPResponse {
        .object { json in
            json.pair("revision", revision)
            json.pair("deleted", deleted)
        }
    }
}

/// Writes members of the open object: a name and its value.
extension JSONWriter {
    /// Writes an object with the members that `write` writes.
    public mutating func object(_ write: (inout JSONWriter) -> Void) {
        beginObject()
        write(&self)
        endObject()
    }

    public mutating func pair(_ name: StaticString, _ text: String) {
        key(constant: name)
        value(text)
    }

    /// For a name that is no constant.
    mutating func pair(named name: String, _ text: String) {
        key(name)
        value(text)
    }

    /// - Parameter text: UTF-8.
    public mutating func pair(_ name: StaticString, utf8 text: [UInt8]) {
        key(constant: name)
        value(utf8: text)
    }

    /// - Parameter text: UTF-8; `nil` for null.
    public mutating func pair(_ name: StaticString, optional text: [UInt8]?) {
        key(constant: name)
        if let text { value(utf8: text) } else { null() }
    }

    /// - Parameter text: `nil` for null.
    public mutating func pair(_ name: StaticString, optional text: String?) {
        key(constant: name)
        if let text { value(text) } else { null() }
    }

    public mutating func pair(_ name: StaticString, _ number: UInt64) {
        key(constant: name)
        value(number)
    }

    public mutating func pair(_ name: StaticString, _ flag: Bool) {
        key(constant: name)
        value(flag)
    }

    /// Writes a time in seconds.
    public mutating func pair(_ name: StaticString, milliseconds: UInt64) {
        key(constant: name)
        if milliseconds.isMultiple(of: 1000) {
            value(milliseconds / 1000)
        } else {
            value(Double(milliseconds) / 1000)
        }
    }

    /// Writes the members of a lease, as everybody may see it.
    public mutating func pairs(of lease: Lease) {
        pair("owner", utf8: lease.owner)
        pair("value", utf8: lease.value)
        pairs(ofGrant: lease.token, milliseconds: lease.milliseconds)
    }

    /// Writes what the holder of a lease gets: its token, and its time in seconds.
    public mutating func pairs(ofGrant token: UInt64, milliseconds: UInt64) {
        pair("token", token)
        pair("ttl", milliseconds: milliseconds)
    }

    /// Writes an object under `name`, with the members that `write` writes.
    public mutating func pair(_ name: StaticString, object write: (inout JSONWriter) -> Void) {
        key(constant: name)
        object(write)
    }

    /// Writes an object with a member for each tag.
    public mutating func pair(_ name: StaticString, _ tags: [HeapTag]) {
        pair(name) { json in
            for tag in tags {
                json.key(String(decoding: tag.key, as: UTF8.self))
                json.value(utf8: tag.value)
            }
        }
    }

    /// Writes the value of a key: as `value` if it is UTF-8, else in Base64 as `value_base64`.
    public mutating func pair(value: [UInt8]) {
        if !pair("value", ifUTF8: value) { pair("value_base64", Base64.encode(value)) }
    }

    /// Writes what is known of the contents of a heap.
    public mutating func pairs(of stored: StoredContents) {
        pair("size", stored.manifest.size)
        pair("digest", optional: stored.manifest.digest?.description)
        pair("type", stored.manifest.mediaType)
        pair("revision", stored.revision)
    }

    // MARK: Lists

    /// Writes an array of objects.
    /// - Parameter write: writes the members of one object.
    public mutating func list<Element>(
        _ name: StaticString, _ elements: [Element], _ write: (Element, inout JSONWriter) -> Void
    ) {
        key(constant: name)
        beginArray()
        for element in elements { object { write(element, &$0) } }
        endArray()
    }

    public mutating func list(_ name: StaticString, _ texts: [String]) {
        list(name, utf8: texts.map { Array($0.utf8) })
    }

    /// - Parameter texts: UTF-8.
    public mutating func list(_ name: StaticString, utf8 texts: [[UInt8]]) {
        key(constant: name)
        beginArray()
        for text in texts { value(utf8: text) }
        endArray()
    }

    /// Writes entries of a session log, each as an object with the members `fields`.
    public mutating func list(_ name: StaticString, entries: [LoggedSessionEntry], showing fields: SessionFields = .all)
    {
        list(name, entries) { fields.write($0, to: &$1) }
    }

    /// Heaps, each as an object of its name, its contents if they were asked for, and its tags.
    public mutating func list(_ name: StaticString, heaps: [HeapAnswer.Heap]) {
        list(name, heaps) { heap, json in
            json.pair("heap", utf8: heap.name)
            if let stored = heap.contents { json.pairs(of: stored) }
            json.pair("tags", heap.tags)
        }
    }
}
