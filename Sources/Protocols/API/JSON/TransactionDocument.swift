public import Bytes
public import StateMachine

/// Parses `{"compare":[…],"then":[…],"else":[…]}`. Missing arrays are empty. Unknown members are refused, since ignoring a misspelt one
/// would change the transaction.
public struct TransactionDocument {
    /// - Throws: 400 that names the wrong place.
    public static func read(_ document: JSONValue) throws(APIError) -> Transaction {
        let root = try TransactionDocument(document, "the transaction", members: ["compare", "then", "else"])
        return Transaction(
            compare: try root.elements("compare") { (element) throws(APIError) in try element.comparison() },
            then: try root.elements("then") { (element) throws(APIError) in try element.operation() },
            otherwise: try root.elements("else") { (element) throws(APIError) in try element.operation() })
    }

    /// Reads a list of operations that stands in another document.
    static func operations(_ values: [JSONValue], named name: String) throws(APIError) -> [TransactionOperation] {
        guard !values.isEmpty else { return [] }
        let root: TransactionDocument = try TransactionDocument(
            .object(JSONObject([.init(key: name, value: .array(values))])), "the body", members: [name])
        return try root.elements(name) { (element) throws(APIError) in try element.operation() }
    }

    private let object: JSONObject
    /// The path of the value in the document for error messages, such as `then[3].put`.
    private let place: String

    /// - Throws: 400 unless `value` is an object whose members are all in `members`.
    private init(_ value: JSONValue, _ place: String, members: [String]) throws(APIError) {
        guard let object = value.object else { throw .invalid("\(place) must be an object") }
        if let other = object.members.first(where: { !members.contains($0.key) }) {
            throw .invalid(
                "\(place) has the unknown field `\(other.key)`; expected one of \(members.joined(separator: ", "))")
        }
        self.object = object
        self.place = place
    }

    private func elements<Element>(
        _ name: String, _ read: (TransactionDocument) throws(APIError) -> Element
    ) throws(APIError) -> [Element] {
        guard let value = object[name] else { return [] }
        guard let array = value.array else { throw .invalid("`\(name)` must be an array") }
        var elements: [Element] = []
        for (index, value) in array.enumerated() {
            let members =
                name == "compare" ? ["key", "value", "value_base64", "revision", "exists"] : ["put", "delete", "get"]
            elements.append(try read(TransactionDocument(value, "\(name)[\(index)]", members: members)))
        }
        return elements
    }

    private func comparison() throws(APIError) -> Comparison {
        guard object.members.count == 2 else {
            throw .invalid("\(place) needs a key and exactly one of value, value_base64, revision, exists")
        }
        let key = try key()
        if let value = object["revision"] {
            guard let revision = value.uint64 else { throw .invalid("\(place).revision must be a revision number") }
            return Comparison(key: key, .revision(revision))
        }
        if let value = object["exists"] {
            guard let exists = value.bool else { throw .invalid("\(place).exists must be true or false") }
            return Comparison(key: key, .exists(exists))
        }
        return Comparison(key: key, .value(try value()))
    }

    private func operation() throws(APIError) -> TransactionOperation {
        guard object.members.count == 1 else { throw .invalid("\(place) must have exactly one of put, delete, get") }
        if let put = object["put"] {
            let put = try TransactionDocument(put, "\(place).put", members: ["key", "value", "value_base64"])
            return .put(key: try put.key(), value: try put.value())
        }
        if let delete = object["delete"] {
            return .delete(key: try TransactionDocument(delete, "\(place).delete", members: ["key"]).key())
        }
        return .get(key: try TransactionDocument(object["get"] ?? .null, "\(place).get", members: ["key"]).key())
    }

    private func key() throws(APIError) -> [UInt8] {
        guard let key = object["key"]?.string.map({ Array($0.utf8) }) else {
            throw .invalid("\(place).key must be a string")
        }
        try APIError.unlessRead("invalid_key", "\(place).key: ") { try Key.validate(key) }
        return key
    }

    private func value() throws(APIError) -> [UInt8] {
        switch (object["value"], object["value_base64"]) {
        case (let text?, nil):
            guard let text = text.string else {
                throw .invalid("\(place).value must be a string; use value_base64 for binary data")
            }
            return Array(text.utf8)
        case (nil, let encoded?):
            guard let text = encoded.string, let bytes = Base64.decode(text) else {
                throw .invalid("\(place).value_base64 must be Base64 with padding")
            }
            return bytes
        default: throw .invalid("\(place) needs either `value` or `value_base64`")
        }
    }
}

extension APIError {
    fileprivate static func invalid(_ message: String) -> APIError { .badRequest("invalid_txn", message) }
}
