import Bytes
import HTTP
public import StateMachine

/// Access rules as text: paths of the REST API without `/v1/`, such as `kv/app/*`. A `*` at the end stands for whatever follows.
extension AccessRules {
    private static let metrics = "metrics"

    /// - Throws: 400 that names the wrong element, or for too many.
    public init(read: [String], write: [String], isAdministrator: Bool) throws(APIError) {
        self = .nothing
        self.isAdministrator = isAdministrator
        for text in read {
            if text == AccessRules.metrics { readsMetrics = true } else { self.read += try Scope.scopes(text) }
        }
        for text in write { self.write += try Scope.scopes(text) }
        guard scopeCount <= Self.maximumScopes else {
            throw .badRequest(
                "invalid_rule",
                "a token may have at most \(Self.maximumScopes) rules, not \(scopeCount) (`*` counts as \(Resource.allCases.count)): combine names under a prefix, such as kv/app/*"
            )
        }
        guard packed != nil else {
            throw .badRequest(
                "invalid_rule",
                "the names of more than \(Self.maximumStoredScopes) rules must fit into 63 KiB together: use fewer rules"
            )
        }
    }

    /// The elements of `--read`.
    public var readTexts: [String] { (readsMetrics ? [AccessRules.metrics] : []) + read.map(\.text) }
    var writeTexts: [String] { write.map(\.text) }

    /// The rights that the rules give, for an error message.
    var summary: String {
        if isAdministrator { return "do everything" }
        let parts = [("read", readTexts), ("write", writeTexts)].filter { !$0.1.isEmpty }
            .map { "\($0.0) \($0.1.joined(separator: ", "))" }
        return parts.isEmpty ? "do nothing" : parts.joined(separator: " and ")
    }
}

extension AccessRules.Scope {
    var text: String { "\(resource)/\(Self.encoded(name))\(isPrefix ? "*" : "")" }

    /// Slashes stay, as in the paths of keys.
    private static func encoded(_ name: [UInt8]) -> String {
        name.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
            .map(RequestTarget.percentEncoded).joined(separator: "/")
    }

    /// - Returns: one scope, or one of each kind for `*`.
    fileprivate static func scopes(_ text: String) throws(APIError) -> [AccessRules.Scope] {
        if text == "*" {
            return AccessRules.Resource.allCases.map { AccessRules.Scope(resource: $0, name: [], isPrefix: true) }
        }
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2,
            let resource = AccessRules.Resource.allCases.first(where: { $0.description == parts[0] })
        else {
            throw invalid(
                text, "it must begin with kv/, sessions/, heaps/ or leases/, or be `*`; `metrics` is read-only")
        }
        let isPrefix = parts[1].hasSuffix("*")
        guard !parts[1].dropLast().contains("*") else {
            throw invalid(text, "`*` is allowed only at the end; write %2A for a literal one")
        }
        guard let name = RequestTarget.percentDecoded(Array(parts[1].utf8.dropLast(isPrefix ? 1 : 0))[...]) else {
            throw invalid(text, "it has invalid percent-encoding")
        }
        guard isPrefix || !name.isEmpty else { throw invalid(text, "it has no name; use `\(text)*` to match all") }
        guard name.count <= Key.maximumCount else {
            throw invalid(text, "a name may have at most \(Key.maximumCount) bytes")
        }
        return [AccessRules.Scope(resource: resource, name: name, isPrefix: isPrefix)]
    }

    private static func invalid(_ text: String, _ reason: String) -> APIError {
        .badRequest("invalid_rule", "`\(Printable.text(text))` is not a valid rule: \(reason)")
    }
}
