import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// The writes of `/v1/sessions`.
public enum SessionWrites {
    /// The nesting of a body: 48 levels of data. Responses then stay within the 64 levels that many parsers accept.
    private static let maximumDepth: Int = 51
    /// Bounds the time and memory of parsing.
    private static let maximumValues: Int = 1_000_000

    /// The size limit of a body in bytes. Escapes such as `\u00e9` take up to three times the bytes of UTF-8.
    static func maxBodySize(maxAppendSize: Int) -> Int { 3 * maxAppendSize + (64 << 10) }

    static func write(_ request: APIRequest) throws(APIError) -> APICall {
        let (parsed, keys): (SessionWrite, [JSONValue]) = try request.readObject(
            "invalid_body", maxDepth: maximumDepth, maxValues: maximumValues
        ) { object in
            let arguments: Arguments = try Arguments(
                object,
                allowed: [
                    "truncate", "staged", "changed_at", "append", "set", "unset", "ttl", "keys", "writer", "close",
                ])
            return (try SessionWrite(arguments), try arguments.list("keys", maximum: SessionWrite.maximumKeyOperations))
        }
        var write: SessionWrite = parsed
        if write.binds == true, !request.http.headers.contains("if-lease"), !request.http.headers.contains("end-lease")
        {
            throw .badRequest("invalid_lease", "`writer` needs the writer's lease in If-Lease or End-Lease")
        }
        write.condition = try request.putCondition()
        write.keys = try TransactionDocument.operations(keys, named: "keys")
        guard !write.keys.contains(where: \.isRead) else {
            throw .badRequest("invalid_body", "`keys` may have only put and delete")
        }
        try Transactions.check(write.keys, request)
        try checkAppendSize(write.byteCount, request)
        let call: APICall = try Self.write(.write(write), request, "")
        return request.parameters.count == 0 ? call : try applyingQuery(of: request, to: call)
    }

    /// Makes the write a dry run, or adds the log's summary to its success, as the parameters ask.
    private static func applyingQuery(of request: APIRequest, to write: APICall) throws(APIError) -> APICall {
        var call: APICall = write
        let isDryRun: Bool = try request.flag("dry_run") ?? false
        if isDryRun, case .write(let operation, _) = write.question {
            call = APICall(.read(.dryRun(try request.underLease(operation)), .linearizable), written)
        }
        guard try request.flag("info") == true else { return call }
        let name: [UInt8] = try request.name()
        let question: ClientRequest.Body = .read(.lease(.get(name: name)), .stale)
        // discarded: a caller that may not read the lease gets no `lease_token`
        let lease: ClientRequest.Body? = isDryRun ? nil : try? request.caller.admit(question)
        call.followUp = { result in
            switch result {
            case .outcome(.session(.written)), .dryRunPassed: break
            default: return nil
            }
            // A dry run has just brought this node up to date. The write has succeeded, so a failed read only omits `info`.
            var info: APICall = APICall(.read(.session(.summary(session: name)), isDryRun ? .stale : .linearizable)) {
                success(result, summary: $0, lease: nil)
            }
            info.followUp = { summary in
                guard let lease, case .session(.summary) = summary else { return nil }
                return APICall(lease) { success(result, summary: summary, lease: $0) }
            }
            return info
        }
        return call
    }

    /// The success of a write or a dry run, with the answers to the reads after it.
    private static func success(_ result: Answer, summary: Answer, lease: Answer?) -> HTTPResponse {
        success(result, reserving: 480 + summary.byteCount) { json in
            if case .session(.summary(let found)) = summary {
                json.pair("info", found) { found, json in json.object { $0.pairs(of: found) } }
            }
            if case .lease(.lease(let held)) = lease { json.pair("lease_token", held?.token) { $1.value($0) } }
        }
    }

    /// - Parameter more: writes further members.
    @inline(__always)
    private static func success(
        _ answer: Answer, reserving capacity: Int = 64, _ more: (inout JSONWriter) -> Void = { _ in }
    ) -> HTTPResponse {
        var headers: [HTTPHeader] = []
        let body: [UInt8] = .object(reserving: capacity) { json in
            if case .outcome(.session(.written(let written))) = answer {
                json.pairs(of: written)
                headers = [.entityTag(written.revision)]
            } else if case .dryRunPassed(let limit) = answer {
                json.pair("dry_run", true)
                json.pair("limit", limit) { $1.value($0) }
            }
            more(&json)
        }
        return .json(.ok, body, headers: headers)
    }

    static func stage(_ request: APIRequest) throws(APIError) -> APICall {
        let batch = try request.readObject("invalid_body", maxDepth: maximumDepth, maxValues: maximumValues) {
            try StageBatch($0)
        }
        for staged in batch.entries where staged.entry.message == nil {
            try request.checkSize(staged.entry.byteCount, of: "a step")
        }
        try checkAppendSize(batch.byteCount, request)
        return try write(.stage(batch), request, "/stage")
    }

    static func discardStage(_ request: APIRequest) throws(APIError) -> APICall {
        let id = request.parameters.first("id") ?? []
        try APIError.unlessRead("invalid_query", "the id of the stage ") { try Name.validate(id) }
        return try write(.discardStage(id: id), request, "/stage")
    }

    private static func checkAppendSize(_ byteCount: Int, _ request: APIRequest) throws(APIError) {
        guard byteCount <= request.maxAppendSize else {
            throw .tooLarge(
                code: "value_too_large",
                "the write has \(byteCount) bytes; --max-append-size allows \(request.maxAppendSize)",
                limit: request.maxAppendSize, option: "--max-append-size")
        }
    }

    /// `DELETE /v1/sessions?prefix=`. With `name`, the route of one log matches first.
    static func deleteAll(_ request: APIRequest) throws(APIError) -> APICall {
        guard let prefix = request.parameters.first("prefix"), !prefix.isEmpty else {
            throw .badRequest("invalid_query", "give name=NAME to delete one session log, or a non-empty prefix=TEXT")
        }
        try APIError.unlessRead("invalid_name", "the prefix ") { try Name.validate(prefix) }
        let key: IdempotencyKey? = try request.idempotencyKey(path: Array("/v1/sessions".utf8))
        return APICall(.write(.deleteSessions(prefix: prefix), key: key)) { answer in
            guard case .outcome(.deletedAll(let revision, let count, let next)) = answer else { return answer.refusal }
            return .object { json in
                json.pair("revision", revision)
                json.pair("deleted", count)
                json.pair("next", optional: next)
            }
        }
    }

    static func append(_ request: APIRequest) throws(APIError) -> APICall {
        let action = try request.readObject("invalid_body") { object in
            try SessionCommand.Action(appending: Arguments(object, allowed: SessionCommand.Action.appendMembers))
        }
        if case .append(let entry, _, _, _) = action { try request.checkSize(entry.byteCount, of: "the entry") }
        return try write(action, request, "/entries")
    }

    static func trim(_ request: APIRequest) throws(APIError) -> APICall {
        guard let index = try request.number("before") else {
            throw .badRequest(
                "invalid_query",
                "give before=INDEX to select the entries to delete; to delete the session, omit /entries")
        }
        return try write(.trim(before: index), request, "/entries?before=\(index)")
    }

    static func fork(_ request: APIRequest) throws(APIError) -> APICall {
        let action = try request.readObject("invalid_body") { object in
            let arguments = try Arguments(object, allowed: ["to", "through"])
            return SessionCommand.Action.fork(
                to: try arguments.requiredName("to"), through: try arguments.index("through"))
        }
        return try write(action, request, "/fork")
    }

    static func delete(_ request: APIRequest) throws(APIError) -> APICall {
        let name = try request.name()
        var condition = try request.ifMatch()
        let attached = try request.flag("attached") ?? true ? AttachedLogs() : nil
        // discarded: released programs may send a malformed value, which matches no revision
        switch try? EntityTags(request.http.headers.allBytes("if-none-match"), header: "If-None-Match") {
        case nil: break
        case .any: condition = try request.putCondition()
        case let excluded?: return try delete(request, if: condition, unless: excluded, attached: attached)
        }
        let command = SessionCommand(name, condition == .none ? .delete : .deleteIf(condition), attached: attached)
        return APICall(.write(.session(command), key: try request.idempotencyKey(path: path(of: name, ""))), written)
    }

    /// No command excludes a revision, so a delete that never matches finds the current one. If that is not excluded,
    /// neither is a later one: a log's revisions only grow, and the client has the excluded ones from the past.
    private static func delete(
        _ request: APIRequest, if condition: Condition, unless excluded: EntityTags, attached: AttachedLogs?
    ) throws(APIError) -> APICall {
        guard try request.lease() == nil else {
            throw .badRequest("invalid_precondition", "with a lease, give If-Match or `If-None-Match: *`")
        }
        let name = try request.name()
        let key = try request.idempotencyKey(path: path(of: name, ""))
        var call = APICall(.write(.session(SessionCommand(name, .deleteIf(.matchesAny(revisions: []))))), written)
        call.followUp = { answer in
            guard case .outcome(.session(.revisionMismatch(let current))) = answer else { return nil }
            let holds = condition.holds(for: current) && current.map(excluded.matchesWeakly) != true
            // Also sent if the condition fails, so that a retry gets its first outcome.
            let command = SessionCommand(
                name, .deleteIf(holds ? condition : .matchesAny(revisions: [])), attached: attached)
            return APICall(.write(.session(command), key: key), written)
        }
        return call
    }

    private static func path(of name: [UInt8], _ tail: String) -> [UInt8] {
        Array("/v1/sessions/\(RequestTarget.percentEncoded(name))\(tail)".utf8)
    }

    /// - Parameter tail: the rest of the path, which belongs to the scope of an idempotency key.
    private static func write(
        _ action: SessionCommand.Action, _ request: APIRequest, _ tail: String
    ) throws(APIError) -> APICall {
        let name = try request.name()
        let key = try request.idempotencyKey(path: path(of: name, tail))
        return APICall(.write(.session(SessionCommand(name, action)), key: key), written)
    }

    @Sendable private static func written(_ answer: Answer) -> HTTPResponse {
        guard case .outcome(.session(let outcome)) = answer else {
            if case .dryRunPassed = answer { return success(answer) }
            return answer.refusal
        }
        switch outcome {
        case .appended(let index, let revision):
            return .object(.created) { json in
                json.pair("index", index)
                json.pair("revision", revision)
            }
        case .appendedToEmpty(let revision): return written(.outcome(.session(.appended(index: 0, revision: revision))))
        case .headMismatch(let head):
            let known = head.map { "is `\(String(decoding: $0, as: UTF8.self))`" } ?? "does not exist: it is empty"
            // The released text: a retry with an Idempotency-Key gets the same body after an upgrade.
            let message = "the latest entry's output_heap \(known); read what it did, then go on from there"
            return .json(
                .preconditionFailed, .error(message, code: "head_mismatch") { $0.pair("head", optional: head) })
        case .indexMismatch(let next):
            let message = "the next entry has the index \(next); read what was added, then continue from there"
            return .json(
                .preconditionFailed, .error(message, code: "index_mismatch") { $0.pair("next_index", next) })
        case .forked, .targetExists, .sourceEmpty, .entryMissing:
            return .object { $0.pair("outcome", outcome.forkText ?? "") }
        case .trimmed(let revision, let removed):
            return .object { json in
                json.pair("revision", revision)
                json.pair("removed", removed)
            }
        case .deleted(let revision, let deleted): return .deleted(revision, deleted)
        case .written: return success(answer, reserving: 160)
        case .revisionMismatch(let current):
            let body: [UInt8] = .error(outcome.rejection ?? "", code: "revision_mismatch") { json in
                json.pair("revision", current) { $1.value($0) }
            }
            return .json(.preconditionFailed, body, headers: current.map { [.entityTag($0)] } ?? [])
        case .staged(let count): return .object { $0.pair("count", count) }
        case .stageMismatch(let count):
            let body: [UInt8] = .error(outcome.rejection ?? "", code: "stage_mismatch") { json in
                json.pair("count", count) { $1.value($0) }
            }
            return .json(.conflict, body)
        case .stateTooLarge:
            return APIError.tooLarge(code: "state_too_large", outcome.rejection ?? "", limit: SessionState.maximumBytes)
                .response
        case .logTooLarge(_, let limit):
            return APIError.tooLarge(
                code: "log_too_large", outcome.rejection ?? "", limit: limit, option: "--max-session-size"
            ).response
        case .logClosed: return APIError(.conflict, "log_closed", outcome.rejection ?? "").response
        case .logHasWriter: return APIError(.conflict, "log_has_writer", outcome.rejection ?? "").response
        case .logTruncated: return APIError(.conflict, "log_truncated", outcome.rejection ?? "").response
        }
    }
}
