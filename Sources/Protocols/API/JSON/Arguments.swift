public import Bytes
import StateMachine

/// A member of a JSON object that is missing, unknown or malformed, and the reason.
public struct ArgumentFailure: Error, Equatable, CustomStringConvertible {
    public let description: String

    public init(_ name: String, _ reason: String) { description = "`\(name)` \(reason)" }
}

/// Reads the members of a JSON object one by one. Unknown members are refused, so that a misspelt one is noticed.
public struct Arguments {
    private let object: JSONObject
    /// True if a text may contain the JSON of what it stands for, as several clients of MCP send it.
    private let readsTexts: Bool

    /// - Throws: if there is a member that `allowed` does not name.
    public init(_ object: JSONObject, allowed: [String], readsTexts: Bool = false) throws(ArgumentFailure) {
        if let other = object.members.first(where: { !allowed.contains($0.key) }) {
            throw ArgumentFailure(other.key, "is unknown; expected one of \(allowed.joined(separator: ", "))")
        }
        self.object = object
        self.readsTexts = readsTexts
    }

    public func contains(_ name: String) -> Bool { object[name] != nil }

    /// A member that is no text; `nil` if it is absent or `null`.
    public func value(_ name: String) -> JSONValue? {
        guard let value = object[name], !value.isNull else { return nil }
        guard readsTexts, let text = value.string else { return value }
        // discarded: a text that is not JSON is refused by its type
        return (try? JSONParser.parse(Array(text.utf8))) ?? value
    }

    /// The text of a member; `nil` if it is absent or `null`.
    public func text(_ name: String) throws(ArgumentFailure) -> [UInt8]? {
        guard let value = object[name], !value.isNull else { return nil }
        guard let text = value.string else {
            let quoted = JSONValue.string(String(decoding: value.encoded, as: UTF8.self)).encoded
            let example = quoted.count <= 80 ? "; as a string, it is \(String(decoding: quoted, as: UTF8.self))" : ""
            throw ArgumentFailure(name, "must be a string\(example)")
        }
        return Array(text.utf8)
    }

    /// The index of a member; `nil` if it is absent or `null`.
    public func index(_ name: String) throws(ArgumentFailure) -> UInt64? {
        guard let value = value(name) else { return nil }
        guard let index = value.wholeNumber else {
            throw ArgumentFailure(name, "must be an entry index, such as 17")
        }
        return index
    }

    /// The text of a member that must be there.
    public func requiredText(_ name: String) throws(ArgumentFailure) -> [UInt8] {
        guard let text = try text(name) else { throw ArgumentFailure(name, "is missing") }
        return text
    }

    /// The text of a member that must be a ``Name``; `nil` if it is absent or `null`.
    public func name(_ name: String) throws(ArgumentFailure) -> [UInt8]? {
        guard let text = try text(name) else { return nil }
        return try Arguments.checkedName(text, name)
    }

    public func requiredName(_ name: String) throws(ArgumentFailure) -> [UInt8] {
        try Arguments.checkedName(try requiredText(name), name)
    }

    public static func checkedName(_ text: [UInt8], _ name: @autoclosure () -> String) throws(ArgumentFailure)
        -> [UInt8]
    {
        do {
            try Name.validate(text)
        } catch {
            throw ArgumentFailure(name(), "\(error)")
        }
        return text
    }
}

extension JSONValue {
    /// A whole number within `UInt64`, however it is written: to JSON Schema `1.0` is an integer.
    var wholeNumber: UInt64? { uint64 ?? double.flatMap { UInt64(exactly: $0) } }
}
