import Bytes

extension HistoryRequest {
    /// Reads `{"put":{…}}` and its like.
    init(_ value: JSONValue, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        let (name, body) = try HistoryFields.only(value, "`op`")
        switch name {
        case "put":
            let fields = try HistoryFields(body, "put", members: ["key", "value"] + HistoryCondition.members)
            self = .put(
                key: try fields.symbol("key", &symbols), value: try fields.symbol("value", &symbols),
                try HistoryCondition(fields))
        case "delete":
            let fields = try HistoryFields(body, "delete", members: ["key"] + HistoryCondition.members)
            self = .delete(key: try fields.symbol("key", &symbols), try HistoryCondition(fields))
        case "get":
            let fields = try HistoryFields(body, "get", members: ["key", "stale"])
            self = .get(key: try fields.symbol("key", &symbols), isStale: try fields.flag("stale"))
        case "list": self = .list(try HistoryList(body, &symbols))
        case "txn": self = .transaction(try HistoryTransaction(body, &symbols))
        case "watch":
            let fields = try HistoryFields(body, "watch", members: ["prefix", "from_revision"])
            self = .watch(prefix: try fields.symbol("prefix", &symbols), from: try fields.number("from_revision"))
        case "append", "fork", "trim", "drop", "entries", "latest":
            self = .session(try HistorySessionRequest(name, body, &symbols))
        case "replace", "merge", "clear", "tags": self = .heap(try HistoryHeapRequest(name, body, &symbols))
        default: throw HistoryFields.Failure(reason: "no such operation: `\(name)`")
        }
    }
}

extension HistoryCondition {
    fileprivate static let members = ["if_revision", "if_absent", "if_exists"]

    fileprivate init(_ fields: HistoryFields) throws(HistoryFields.Failure) {
        let revision = try fields.optionalNumber("if_revision")
        switch (try fields.flag("if_absent"), try fields.flag("if_exists"), revision) {
        case (false, false, nil): self = .none
        case (true, false, nil): self = .absent
        case (false, true, nil): self = .exists
        case (false, false, let revision?): self = .revision(revision)
        default: throw HistoryFields.Failure(reason: "a write has one of if_absent, if_exists and if_revision")
        }
    }
}

extension HistoryList {
    fileprivate init(_ value: JSONValue, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        let fields = try HistoryFields(value, "list", members: ["prefix", "start_after", "limit", "stale"])
        self.init(
            prefix: try fields.symbol("prefix", &symbols),
            startAfter: try fields.optionalSymbol("start_after", &symbols),
            limit: Int(clamping: try fields.number("limit")), isStale: try fields.flag("stale"))
        guard limit > 0 else { throw fields.wrong("limit", "zero") }
    }
}

extension HistoryTransaction {
    fileprivate init(_ value: JSONValue, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        let fields = try HistoryFields(value, "txn", members: ["compare", "then", "else"])
        var (compare, branches): ([Comparison], [[Step]]) = ([], [])
        if fields.has("compare") {
            for element in try fields.array("compare") { compare.append(try Comparison(element, &symbols)) }
        }
        for name in ["then", "else"] {
            var steps: [Step] = []
            for element in fields.has(name) ? try fields.array(name) : [] {
                let step = try Step(element, &symbols)
                guard !steps.contains(where: { $0.key == step.key }) else {
                    throw fields.wrong(name, "a branch that names a key twice")
                }
                steps.append(step)
            }
            branches.append(steps)
        }
        self.init(compare: compare, then: branches[0], otherwise: branches[1])
    }
}

extension HistoryTransaction.Comparison {
    fileprivate init(_ value: JSONValue, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        let fields = try HistoryFields(value, "a comparison", members: ["key", "value", "revision", "exists"])
        let key = try fields.symbol("key", &symbols)
        if fields.has("value") {
            self.init(key: key, .value(try fields.symbol("value", &symbols)))
        } else if fields.has("revision") {
            self.init(key: key, .revision(try fields.number("revision")))
        } else {
            self.init(key: key, .exists(try fields.bool("exists")))
        }
    }
}

extension HistoryTransaction.Step {
    fileprivate init(_ value: JSONValue, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        let (name, body) = try HistoryFields.only(value, "a step")
        let fields = try HistoryFields(body, name, members: name == "put" ? ["key", "value"] : ["key"])
        let key = try fields.symbol("key", &symbols)
        switch name {
        case "put": self = .put(key: key, value: try fields.symbol("value", &symbols))
        case "delete": self = .delete(key: key)
        case "get": self = .get(key: key)
        default: throw HistoryFields.Failure(reason: "no such step: `\(name)`")
        }
    }
}

extension HistoryResult {
    /// Reads what became of `request`.
    init(_ value: JSONValue, of request: HistoryRequest, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        let members = value.object?.members.map(\.key) ?? []
        if members == ["unknown"] || members == ["refused"] {
            let fields = try HistoryFields(value, "the result", members: members)
            guard try fields.bool(members[0]) else { throw fields.wrong(members[0], "false") }
            self = members == ["unknown"] ? .unknown : .refused
            return
        }
        if members.contains("failed") {
            let fields = try HistoryFields(value, "the result", members: ["failed", "current"])
            guard try fields.bool("failed") else { throw fields.wrong("failed", "false") }
            self = .conditionFailed(current: try fields.optionalNumber("current"))
            return
        }
        switch request {
        case .put:
            let fields = try HistoryFields(value, "the result of a put", members: ["revision", "created"])
            self = .put(revision: try fields.number("revision"), created: try fields.bool("created"))
        case .delete:
            let fields = try HistoryFields(value, "the result of a delete", members: ["revision", "deleted"])
            self = .delete(revision: try fields.number("revision"), deleted: try fields.bool("deleted"))
        case .get: self = .value(try HistoryResult.found(value, &symbols))
        case .list: self = .page(try HistoryPage(value, &symbols))
        case .transaction: self = try HistoryResult.transaction(value, &symbols)
        case .watch: self = try HistoryResult.events(value, &symbols)
        case .session(let request): self = .session(try HistorySessionResult(value, of: request, &symbols))
        case .heap(let request): self = .heap(try HistoryHeapResult(value, of: request, &symbols))
        }
    }

    private static func found(
        _ value: JSONValue, _ symbols: inout SymbolTable
    ) throws(HistoryFields.Failure) -> HistoryValue? {
        let fields = try HistoryFields(value, "the result of a get", members: ["value", "revision", "absent"])
        if fields.has("absent") {
            guard try fields.bool("absent"), !fields.has("value") else { throw fields.wrong("absent", "not alone") }
            return nil
        }
        return try HistoryValue(fields, &symbols)
    }

    private static func transaction(
        _ value: JSONValue, _ symbols: inout SymbolTable
    ) throws(HistoryFields.Failure) -> HistoryResult {
        let fields = try HistoryFields(
            value, "the result of a transaction", members: ["succeeded", "revision", "results"])
        var results: [StepResult] = []
        for element in try fields.array("results") { results.append(try StepResult(element, &symbols)) }
        return .transaction(
            succeeded: try fields.bool("succeeded"), revision: try fields.number("revision"), results: results)
    }

    private static func events(
        _ value: JSONValue, _ symbols: inout SymbolTable
    ) throws(HistoryFields.Failure) -> HistoryResult {
        let fields = try HistoryFields(value, "the result of a watch", members: ["events", "until"])
        var events: [HistoryEvent] = []
        for element in try fields.array("events") {
            let event = try HistoryFields(element, "an event", members: ["revision", "n", "key", "value"])
            guard let number = UInt32(exactly: try event.number("n")) else { throw event.wrong("n", "too large") }
            events.append(
                HistoryEvent(
                    revision: try event.number("revision"), number: number, key: try event.symbol("key", &symbols),
                    value: try event.optionalSymbol("value", &symbols)))
        }
        return .events(events, until: try fields.number("until"))
    }
}

extension HistoryValue {
    fileprivate init(_ fields: HistoryFields, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        self.init(value: try fields.symbol("value", &symbols), revision: try fields.number("revision"))
    }
}

extension HistoryPage {
    fileprivate init(_ value: JSONValue, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        let fields = try HistoryFields(value, "the result of a list", members: ["revision", "entries", "more"])
        var entries: [Entry] = []
        for element in try fields.array("entries") {
            let entry = try HistoryFields(element, "an entry", members: ["key", "value", "revision"])
            entries.append(Entry(key: try entry.symbol("key", &symbols), try HistoryValue(entry, &symbols)))
        }
        self.init(revision: try fields.number("revision"), entries: entries, hasMore: try fields.bool("more"))
    }
}

extension HistoryResult.StepResult {
    fileprivate init(_ value: JSONValue, _ symbols: inout SymbolTable) throws(HistoryFields.Failure) {
        let (name, body) = try HistoryFields.only(value, "the result of a step")
        switch name {
        case "put":
            self = .put(created: try HistoryFields(body, "put", members: ["created"]).bool("created"))
        case "delete":
            self = .delete(deleted: try HistoryFields(body, "delete", members: ["deleted"]).bool("deleted"))
        case "get" where body.isNull: self = .get(nil)
        case "get":
            self = .get(try HistoryValue(HistoryFields(body, "get", members: ["value", "revision"]), &symbols))
        default: throw HistoryFields.Failure(reason: "no such result of a step: `\(name)`")
        }
    }
}
