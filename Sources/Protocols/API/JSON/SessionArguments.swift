import Bytes
public import StateMachine

extension SessionEntry {
    /// The members of a step in a client's request.
    static let stepMembers: [String] = ["input_heap", "output_heap", "output_fs", "code", "meta"]

    init(step arguments: Arguments) throws(ArgumentFailure) {
        var meta: [UInt8]?
        if let value = arguments.value("meta") {
            guard value.object != nil else {
                throw ArgumentFailure("meta", #"must be a JSON object, such as {"status":"ok"}"#)
            }
            meta = value.encoded
        }
        self.init(
            inputHeap: try arguments.name("input_heap"), outputHeap: try arguments.requiredName("output_heap"),
            outputFS: try arguments.name("output_fs"), code: try arguments.requiredText("code"), meta: meta)
    }
}

extension SessionCommand.Action {
    /// The members of an append in a client's request.
    public static let appendMembers = SessionEntry.stepMembers + ["expected_head", "expected_index", "tags"]

    /// An append, from the members of a client's request.
    public init(appending arguments: Arguments) throws(ArgumentFailure) {
        let entry = try SessionEntry(step: arguments)
        self = .append(
            entry, expecting: try ExpectedHead(arguments, "expected_head"), at: try arguments.index("expected_index"),
            tags: try arguments.value("tags").map(TagArguments.tags) ?? [])
    }
}

extension SessionOutcome {
    /// The outcome of a fork in one word; `nil` for that of anything else.
    public var forkText: String? {
        switch self {
        case .forked: "forked"
        case .targetExists: "target_exists"
        case .sourceEmpty: "source_empty"
        case .entryMissing: "entry_missing"
        case .appended, .appendedToEmpty, .headMismatch, .indexMismatch, .trimmed, .deleted, .written,
            .revisionMismatch, .stateTooLarge, .logTruncated, .staged, .stageMismatch, .logClosed, .logHasWriter,
            .logTooLarge:
            nil
        }
    }

    /// The reason why a write of a conversation changed nothing, and the remedy; `nil` for other outcomes.
    public var rejection: String? {
        switch self {
        case .revisionMismatch(let current?): "the session log is at revision \(current): read it, then retry"
        case .revisionMismatch(nil): Self.absence
        case .logClosed: "the session log is closed, so its entries cannot change: fork it, or use another log"
        case .logHasWriter:
            "the session log is bound to a writer: wait for it, close the log, or take over after its lease has ended"
        case .stateTooLarge(let byteCount):
            "the session's state would have \(byteCount) bytes, and the limit is \(SessionState.maximumBytes): unset some names"
        case .logTooLarge(let name, let limit):
            "the session log `\(String(decoding: name, as: UTF8.self))` would exceed \(limit) bytes (--max-session-size): trim it, or continue in another log"
        case .logTruncated:
            "the session log was truncated, so expected_index cannot detect other writers: use its revision instead"
        case .stageMismatch(let count?):
            "the request does not match the stage, which has \(count) entries: correct its offset, count or first_index"
        case .stageMismatch(nil):
            "the stage does not exist: it was used, has expired, or was deleted with its log. Stage the entries again"
        default: nil
        }
    }

    static let absence: String = "the session log does not exist: it was never created, was deleted or has expired"

    /// All that a fork may have.
    public static let forkTexts = ["forked", "target_exists", "source_empty", "entry_missing"]
}

/// The order of a list of entries.
public enum SessionOrder: String, CaseIterable, Sendable {
    case oldestFirst = "asc"
    case newestFirst = "desc"

    /// - Throws: for any other text than the two.
    public init(_ text: [UInt8]) throws(ArgumentFailure) {
        guard let order = SessionOrder(rawValue: String(decoding: text, as: UTF8.self)) else {
            throw ArgumentFailure("order", "must be `asc` (oldest first) or `desc` (newest first)")
        }
        self = order
    }
}

/// The order of a list of session logs.
public enum SessionListOrder: String, CaseIterable, Sendable {
    case name
    /// By last change, the newest first.
    case changed

    /// - Parameter text: `nil` for the default.
    public init(_ text: [UInt8]?) throws(ArgumentFailure) {
        guard let order = text.map({ SessionListOrder(rawValue: String(decoding: $0, as: UTF8.self)) }) ?? .name else {
            throw ArgumentFailure("order", "must be `name`, or `changed` for the most recently changed first")
        }
        self = order
    }

    /// The reason why so many logs cannot be listed by last change.
    public static func tooMany(_ count: Int) -> String {
        "\(count) session logs have this prefix, and at most \(SessionQuery.maximumSorted) can be ordered by change: use a longer prefix, or order by name"
    }
}

extension ExpectedHead {
    /// Reads the expected last entry: if absent, any; if `null`, none, for an empty session.
    fileprivate init(_ arguments: Arguments, _ name: String) throws(ArgumentFailure) {
        guard arguments.contains(name) else {
            self = .anything
            return
        }
        self = try arguments.name(name).map(ExpectedHead.heap) ?? .empty
    }
}
