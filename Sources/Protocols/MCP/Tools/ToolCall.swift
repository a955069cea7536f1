import Bytes
import API
import ReplicaTypes
import StateMachine

/// A call of a tool: its arguments, and the limits that hold for it.
struct ToolCall {
    /// The maximum length of an `idempotency_key`, in bytes.
    private static let maximumKeyCount = 255

    /// The tool's name.
    let tool: String
    let arguments: Arguments
    let context: RequestContext
    let result: ToolResult
    /// The size limit of what a call writes, in bytes.
    let maxValueSize: Int

    func read(_ query: Query, then reply: @escaping @Sendable (Answer, ToolResult) -> Reply) -> Work {
        .ask(.read(query, .linearizable)) { [result] in reply($0, result) }
    }

    /// - Parameters:
    ///   - target: the name of what the operation changes.
    ///   - contents: the bytes, if it is a put of a heap.
    /// - Throws: for an invalid `idempotency_key` or `if_lease`.
    func write(
        _ operation: Operation, on target: [UInt8], contents: [UInt8]? = nil,
        then reply: @escaping @Sendable (Answer, ToolResult) -> Reply
    ) throws(ArgumentFailure) -> Work {
        let key = try retryKey(operation, target)
        let named = try arguments.text("if_lease").map { (text) throws(ArgumentFailure) in
            try LeaseClaim("if_lease", String(decoding: text, as: UTF8.self))
        }
        let header = try leaseHeader()
        if let named, let header, named != header.claim {
            throw ArgumentFailure("if_lease", "differs from the lease in the request's header; give only one lease")
        }
        let claim = named ?? header?.claim
        let ends = try flag("end_lease") || header?.ends == true
        guard claim != nil || !ends else {
            throw ArgumentFailure("end_lease", "is true, but `if_lease` does not name the lease to release")
        }
        let guarded = claim.map { Operation.underLease($0, ends: ends, operation) } ?? operation
        let question: ClientRequest.Body =
            contents.map { .contents(.store($0, guarded, key: key)) } ?? .write(guarded, key: key)
        return .ask(question) { [result] in reply($0, result) }
    }

    /// The request's `If-Lease` or `End-Lease`.
    func leaseHeader() throws(ArgumentFailure) -> (claim: LeaseClaim, ends: Bool)? {
        guard !context.caller.hasInvalidLease else {
            throw ArgumentFailure("If-Lease", "or `End-Lease` is invalid: send one header with one NAME;TOKEN, or none")
        }
        return context.caller.lease
    }

    /// A repeated call with the same key returns the first outcome.
    private func retryKey(_ operation: Operation, _ target: [UInt8]) throws(ArgumentFailure) -> IdempotencyKey? {
        guard let key = try arguments.text("idempotency_key") else { return nil }
        guard (1...ToolCall.maximumKeyCount).contains(key.count) else {
            throw ArgumentFailure(
                "idempotency_key", "must have 1 to \(ToolCall.maximumKeyCount) bytes, not \(key.count)")
        }
        var hash = FNV1a()
        hash.add(Command(operation).encode())
        // No HTTP method has a slash, so this is never the scope of a REST request.
        let scope = context.caller.keyScope + Array("tools/call \(tool) \(target.count) ".utf8) + target + key
        return IdempotencyKey(scope: scope, fingerprint: hash.value)
    }

    // MARK: Arguments

    func session() throws(ArgumentFailure) -> [UInt8] {
        if let session = try arguments.name("session") ?? context.sessionLog { return session }
        throw ArgumentFailure(
            "session", "is missing: name a session log, or have the client send the header X-MCP-Session-Id")
    }

    /// Models also spell Booleans as Python or a form does.
    private func flag(_ name: String) throws(ArgumentFailure) -> Bool {
        guard let value = arguments.value(name) else { return false }
        switch (value.string ?? String(decoding: value.encoded, as: UTF8.self)).lowercased() {
        case "true", "yes", "on", "1": return true
        case "false", "no", "off", "0", "null", "none", "": return false
        default: throw ArgumentFailure(name, "must be true or false")
        }
    }

    func limit() throws(ArgumentFailure) -> Int {
        guard let value = arguments.value("limit") else { return PageLimit.standard }
        guard let limit = value.double.flatMap({ Int(exactly: $0) }), PageLimit.range.contains(limit) else {
            throw ArgumentFailure(
                "limit", "must be a whole number from 1 to \(PageLimit.range.upperBound), such as 100")
        }
        return limit
    }

    /// The size of a page that ends by itself, in bytes: what is asked for without a `limit` fits into the context of a model.
    private static let readableBytes = 40_000

    /// The approximate size limit of a page's content, in bytes. It has one item at least.
    func pageBytes() -> Int {
        arguments.value("limit") == nil ? min(ToolCall.readableBytes, context.pageBytes) : context.pageBytes
    }

    /// The fields of entries to show: a list of names, or one text with commas.
    func fields() throws(ArgumentFailure) -> SessionFields {
        if let names = arguments.value("fields")?.array {
            return try SessionFields(list: Array(names.map { $0.string ?? "" }.joined(separator: ",").utf8))
        }
        return try arguments.text("fields").map { (list) throws(ArgumentFailure) in try SessionFields(list: list) }
            ?? .all
    }

    func condition() throws(ArgumentFailure) -> Condition {
        switch try arguments.index("expected_revision") {
        case nil: .none
        case 0: .absent
        case let revision?: .matchesAny(revisions: [revision])
        }
    }

    func cursor() throws(ArgumentFailure) -> [UInt8]? {
        guard let text = try arguments.text("cursor") else { return nil }
        guard let place = Cursor.decode(String(decoding: text, as: UTF8.self)) else { throw Cursor.invalid }
        return place
    }

    func object(_ name: String) throws(ArgumentFailure) -> JSONObject {
        guard let value = arguments.value(name) else { throw ArgumentFailure(name, "is missing") }
        guard let object = value.object else { throw ArgumentFailure(name, "must be an object with string values") }
        return object
    }
}
