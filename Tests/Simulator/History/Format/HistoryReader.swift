import Bytes

/// Reads a history of one JSON object a line:
///
///     {"client":3,"node":"n1","start":120,"end":340,"op":{…},"result":{…}}
///
/// Ignores empty lines and lines that begin with `#`. Fed with pieces of any size; keeps no more than the operations and one line.
public struct HistoryReader: Sendable {
    public private(set) var history = History()
    private var line = 0
    /// The beginning of a line whose end has not come.
    private var rest: [UInt8] = []

    public init() {}

    /// Reads a whole history.
    public static func read(_ bytes: [UInt8]) throws(HistoryFailure) -> History {
        var reader = HistoryReader()
        try reader.take(bytes)
        return try reader.finish()
    }

    /// Takes the next bytes of the file.
    public mutating func take(_ bytes: [UInt8]) throws(HistoryFailure) {
        var start = 0
        while let end = bytes[start...].firstIndex(of: UInt8(ascii: "\n")) {
            rest.append(contentsOf: bytes[start..<end])
            try endLine()
            start = end + 1
        }
        rest.append(contentsOf: bytes[start...])
    }

    /// Reads the last line, whose end may be missing.
    public mutating func finish() throws(HistoryFailure) -> History {
        if !rest.isEmpty { try endLine() }
        return history
    }

    private mutating func endLine() throws(HistoryFailure) {
        line += 1
        defer { rest.removeAll(keepingCapacity: true) }
        guard let first = rest.first(where: { $0 != UInt8(ascii: " ") }), first != UInt8(ascii: "#") else { return }
        do throws(HistoryFields.Failure) {
            history.append(try operation(rest))
        } catch {
            throw HistoryFailure(line: line, reason: error.reason)
        }
    }

    private mutating func operation(_ bytes: [UInt8]) throws(HistoryFields.Failure) -> HistoryOperation {
        let document: JSONValue
        do {
            document = try JSONParser.parse(bytes)
        } catch {
            throw HistoryFields.Failure(reason: "\(error)")
        }
        let fields = try HistoryFields(
            document, "the line", members: ["client", "node", "start", "end", "idempotency_key", "op", "result"])
        let request = try HistoryRequest(fields.value("op"), &history.symbols)
        let operation = HistoryOperation(
            line: line, client: try fields.number("client"), node: try fields.symbol("node", &history.symbols),
            start: try fields.number("start"), end: try fields.optionalNumber("end"),
            idempotencyKey: try fields.optionalSymbol("idempotency_key", &history.symbols),
            request, try HistoryResult(fields.value("result"), of: request, &history.symbols))
        guard operation.isWellFormed else {
            throw HistoryFields.Failure(reason: "the result is not one of the operation, or it ends before it starts")
        }
        return operation
    }
}

/// The members of a JSON object of a history. What is not known is refused, so that a slip of the pen never changes what a history says.
struct HistoryFields {
    struct Failure: Error {
        let reason: String
    }

    private let object: JSONObject
    /// The name of the object in messages.
    private let place: String

    /// - Throws: unless `value` is an object with no other members than `members`.
    init(_ value: JSONValue, _ place: String, members: [String]) throws(Failure) {
        guard let object = value.object else { throw Failure(reason: "\(place) is no object") }
        if let other = object.members.first(where: { !members.contains($0.key) }) {
            throw Failure(
                reason: "\(place) has a member `\(other.key)`; it may have \(members.joined(separator: ", "))")
        }
        self.object = object
        self.place = place
    }

    /// The only member of an object: its name, and what stands under it.
    static func only(_ value: JSONValue, _ place: String) throws(Failure) -> (name: String, value: JSONValue) {
        guard let members = value.object?.members, members.count == 1 else {
            throw Failure(reason: "\(place) is no object of one member")
        }
        return (members[0].key, members[0].value)
    }

    func has(_ name: String) -> Bool { object[name] != nil }

    func value(_ name: String) throws(Failure) -> JSONValue {
        guard let value = object[name] else { throw Failure(reason: "\(place) has no `\(name)`") }
        return value
    }

    func number(_ name: String) throws(Failure) -> UInt64 {
        guard let number = try value(name).uint64 else { throw wrong(name, "no whole number") }
        return number
    }

    func bool(_ name: String) throws(Failure) -> Bool {
        guard let bool = try value(name).bool else { throw wrong(name, "neither true nor false") }
        return bool
    }

    func array(_ name: String) throws(Failure) -> [JSONValue] {
        guard let array = try value(name).array else { throw wrong(name, "no array") }
        return array
    }

    func symbol(_ name: String, _ symbols: inout SymbolTable) throws(Failure) -> Symbol {
        guard let text = try value(name).string else { throw wrong(name, "no text") }
        return symbols.intern(text)
    }

    /// `nil` if it is left out or null.
    func optionalNumber(_ name: String) throws(Failure) -> UInt64? {
        isLeftOut(name) ? nil : try number(name)
    }

    /// `nil` if it is left out or null.
    func optionalSymbol(_ name: String, _ symbols: inout SymbolTable) throws(Failure) -> Symbol? {
        isLeftOut(name) ? nil : try symbol(name, &symbols)
    }

    private func isLeftOut(_ name: String) -> Bool { object[name]?.isNull ?? true }

    /// `false` if it is left out.
    func flag(_ name: String) throws(Failure) -> Bool { has(name) ? try bool(name) : false }

    func wrong(_ name: String, _ what: String) -> Failure { Failure(reason: "`\(name)` of \(place) is \(what)") }
}

/// An invalid line of a history.
public struct HistoryFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// The number of the line, from 1 on.
    public let line: Int
    public let reason: String

    public var description: String { "line \(line): \(reason)" }
}
