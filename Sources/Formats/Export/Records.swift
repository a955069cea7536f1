import Bytes
import StateMachine

// The lines of an export: docs/operations/export.md.

enum ExportFormat {
    static let name: String = "raftd-export"
    static let version: UInt64 = 1
}

struct KeyRecord {
    var key: [UInt8]
    let value: [UInt8]
    /// In milliseconds.
    var ttl: UInt64?

    /// True for the key by which the LangGraph saver marks a thread that is stored as a session log.
    var marksThreadLog: Bool {
        key.starts(with: "langgraph/checkpoints/".utf8)
            && key.reversed().starts(with: "//0b7040400b704040~".utf8.reversed())
    }

    /// The thread, if this key of the LangGraph saver stands for a value that is stored as a heap.
    var threadWithHeap: [UInt8]? {
        guard key.starts(with: "langgraph/".utf8), value.isEmpty else { return nil }
        let parts = key.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        let texts: [String] = parts.map { String(decoding: $0, as: UTF8.self) }
        guard texts.count >= 6, ["threads", "attachments"].contains(texts[1]), texts.last == "heap",
            ["values", "parts"].contains(texts[texts.count - 3])
        else { return nil }
        return Array(parts[2])
    }

    /// - Parameter fileSize: the size of the parts that follow the line, if the key is a ``StoredFile``.
    func write(to line: inout [UInt8], fileSize: UInt64? = nil) {
        line += #"{"type":"key""#.utf8
        for (bytes, field, base64) in [(key, Field.key, Field.keyBase64), (value, .value, .valueBase64)] {
            let isText = Key.isText(bytes)
            line.append(isText ? field : base64, text: isText ? bytes : Array(Base64.encode(bytes).utf8))
        }
        line.append(.ttl, json: ttl.map { JSONValue(milliseconds: $0).encoded[...] })
        line.append(.fileSize, number: fileSize)
        line += "}\n".utf8
    }
}

extension KeyRecord {
    init(_ fields: Fields) throws {
        key = try fields.bytes(.key, or: .keyBase64)
        value = try fields.bytes(.value, or: .valueBase64)
        ttl = try fields.ttl()
    }
}

/// A session log without its entries. Times are in milliseconds.
struct SessionRecord {
    var name: [UInt8]
    let firstIndex: UInt64
    /// `nil` if a file does not state it.
    var entryCount: UInt64?
    var changedAt: UInt64?
    let ttl: UInt64?
    /// The text of a JSON object.
    let state: [UInt8]
    let closure: SessionClosure?

    /// The closure as a JSON object.
    var closureText: [UInt8]? {
        closure.map {
            #"{"reason":"#.utf8 + ($0.reason?.quoted ?? Array("null".utf8)) + #","stopped":\#($0.isStopped)}"#.utf8
        }
    }

    func write(to line: inout [UInt8]) {
        line += #"{"type":"session""#.utf8
        line.append(.session, text: name)
        line.append(.firstIndex, number: firstIndex)
        line.append(.entries, number: entryCount)
        line.append(.changedAt, time: changedAt)
        line.append(.ttl, json: ttl.map { JSONValue(milliseconds: $0).encoded[...] })
        line.append(.closed, json: closureText?[...])
        line.append(.state, json: state[...])
        line += "}\n".utf8
    }

    /// The values of the state by name.
    var stateValues: [[UInt8]: JSONValue] {
        Dictionary((state[...].parsed?.object?.members ?? []).map { (Array($0.key.utf8), $0.value) }) { $1 }
    }
}

extension SessionRecord {
    /// - Parameter fields: a line, or the cluster's summary of a log.
    init(_ name: [UInt8], _ fields: Fields) throws {
        let first = try fields.number(.firstIndex) ?? 0
        self.init(
            name: name, firstIndex: first,
            entryCount: try fields.number(.entries) ?? fields.number(.nextIndex).map { $0 - min($0, first) },
            changedAt: try fields.time(.changedAt), ttl: try fields.ttl(maximumSeconds: SessionWrite.maximumTTL / 1000),
            state: fields[.state].map(Array.init) ?? Array("{}".utf8), closure: try fields.closure())
    }
}

extension SessionState {
    /// As a JSON object.
    var text: [UInt8] {
        var json = JSONWriter()
        json.beginObject()
        forEach { name, value in
            json.key(String(decoding: name, as: UTF8.self))
            json.value(json: Array(value))
        }
        json.endObject()
        return json.bytes
    }
}

/// An entry of a session log, as the members that both a line and a stage have.
struct EntryRecord {
    static let messageFields: [Field] = [.timestamp, .id, .data]
    static let textFields: [Field] = [.timestamp, .id, .dataText]
    static let stepFields: [Field] = [.timestamp, .inputHeap, .outputHeap, .outputFS, .code, .meta]

    /// Each member follows a comma.
    private(set) var members: [UInt8] = []

    /// - Parameter fields: a line, or an entry in a response.
    init(_ fields: Fields) {
        members.reserveCapacity(128 + (fields[.data]?.count ?? 0))
        for field in Self.layout(of: fields) { members.append(field, json: fields[field]) }
    }

    init(_ logged: LoggedSessionEntry) {
        let entry = logged.entry
        members.reserveCapacity(128 + entry.byteCount)
        members.append(.timestamp, time: logged.timestamp)
        if let message = entry.message {
            members.append(.id, text: message.id)
            members.append(
                message.isOpaque ? .dataText : .data,
                json: message.isOpaque ? Array(message.data).quoted[...] : message.data
            )
        } else {
            members.append(.inputHeap, text: entry.inputHeap)
            members.append(.outputHeap, text: entry.outputHeap)
            members.append(.outputFS, text: entry.outputFS)
            members.append(.code, text: Array(entry.code))
            members.append(.meta, json: entry.meta)
        }
    }

    /// The fields of the entry's kind.
    static func layout(of fields: Fields) -> [Field] {
        if fields[.dataText] != nil { return textFields }
        return fields.isStep ? stepFields : messageFields
    }

    func writeObject(to body: inout [UInt8]) {
        body.append(UInt8(ascii: "{"))
        body += members.dropFirst()
        body.append(UInt8(ascii: "}"))
    }

    /// The same message with its data inside a string; `nil` if it has no `data`.
    func asText() throws -> EntryRecord? {
        let fields = try self.fields()
        guard let data = fields[.data] else { return nil }
        var entry = self
        entry.members = []
        for field in [Field.timestamp, .id] { entry.members.append(field, json: fields[field]) }
        entry.members.append(.dataText, text: Array(data))
        return entry
    }

    /// True if importing this entry would store `stored`.
    func matches(_ stored: Fields) throws -> Bool {
        if members == EntryRecord(stored).members { return true }
        let own = try (stored[.dataText] == nil ? self : asText() ?? self).fields()
        if let time = try own.time(.timestamp), try time != stored.time(.timestamp) { return false }
        return Self.layout(of: own).dropFirst().allSatisfy { own[$0].map(\.parsed) == stored[$0].map(\.parsed) }
    }

    private func fields() throws -> Fields {
        var object: [UInt8] = []
        writeObject(to: &object)
        return try Fields(object[...])
    }
}
