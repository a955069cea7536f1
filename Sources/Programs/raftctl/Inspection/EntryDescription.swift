import Bytes
import Etcd
import Raft
import StateMachine

/// Describes a log entry in words.
struct EntryDescription {
    let entry: LogEntry

    var kind: String {
        switch entry.kind {
        case .noop: "no-op"
        case .configuration: "configuration"
        case .command: "command"
        }
    }

    var contents: String {
        switch entry.kind {
        case .noop: "no-op by the new leader of term \(entry.term)"
        case .configuration: configuration
        case .command: command
        }
    }

    private var configuration: String {
        do throws(ConfigurationCodec.Failure) {
            return try ConfigurationCodec.decode(entry.payload).members.map { member in
                "\(member.name) at \(member.address)" + (member.isLearner ? " (learner)" : "")
            }.joined(separator: ", ")
        } catch {
            return "cannot be decoded: \(error)"
        }
    }

    private var command: String {
        do throws(ByteReader.Failure) {
            return EntryDescription.words(try Command.decode(payload: entry.payload).operation)
        } catch {
            return "cannot be decoded: \(error)"
        }
    }

    private static func words(_ action: QueueCommand.Action) -> String {
        switch action {
        case .add(let jobs): "add \(jobs.map { ShownText.shown($0.id) }.joined(separator: ", "))"
        case .claim(let claim, let outcomes):
            (outcomes.map { "\(ShownText.shown($0.id)) \($0.result)" }
                + ["claim \(claim.count) for \(ShownText.shown(claim.worker))"]).joined(separator: ", ")
        case .retry(let id, let condition): "retry \(ShownText.shown(id))\(words(condition))"
        case .cancel(let id, let condition): "cancel \(ShownText.shown(id))\(words(condition))"
        case .cancelAll(let prefix): "cancel \(ShownText.shown(prefix))*"
        }
    }

    private static func words(_ operation: Operation) -> String {
        switch operation {
        case .put(let key, let value, let condition):
            return "put \(ShownText.shown(key)) = \(ShownText.shown(value))\(words(condition))"
        case .delete(let key, let condition):
            return "delete \(ShownText.shown(key))\(words(condition))"
        case .transaction(let transaction):
            let compare = transaction.compare.map(words).joined(separator: " and ")
            let otherwise = transaction.otherwise.map(words).joined(separator: ", ")
            return "txn"
                + (compare.isEmpty ? "" : " if \(compare)")
                + " then \(transaction.then.map(words).joined(separator: ", "))"
                + (otherwise.isEmpty ? "" : " else \(otherwise)")
        case .session(let command):
            return "session \(ShownText.shown(command.session)): \(words(command.action))"
        case .deleteSessions(let prefix): return "delete sessions \(ShownText.shown(prefix))*"
        case .queue(let command): return "queue \(ShownText.shown(command.queue.name)): \(words(command.action))"
        case .keyClock(.tick(let milliseconds, _)): return "count \(milliseconds) ms for the TTLs of keys"
        case .keyClock(.renew(let claims)):
            return "renew \(claims.map { ShownText.shown($0.name) }.joined(separator: ", "))"
        case .expireSessions: return "delete expired sessions"
        case .heap(let command):
            return "heap \(ShownText.shown(command.heap)): \(words(command.action))"
        case .etcd(let command): return "etcd \(ShownText.shown(Encoding.json.encode(command), limit: 256))"
        case .contents(let command): return words(command)
        case .mcpSession(let command): return words(command)
        case .token(let command): return words(command)
        case .purge(.request): return "request a purge"
        case .purge(.noteRemoval(let disk)):
            return "note the removal of the disk \(disk.instance) of \(Printable.text(disk.nodeID))"
        case .purge(.run(let mark, _, _)): return "purge through index \(mark)"
        case .purge(.report(let instance, let purge)):
            return "\(instance) has completed the purge at index \(purge.entry)"
        case .backup(let command): return "backup \(ShownText.line("\(command)"))"
        case .lease(let command): return words(command)
        case .underLease(let claim, let ends, let operation):
            return "\(words(operation)) if \(words(claim)) is held\(ends ? ", then release it" : "")"
        case .expiring(let expiry, let operation): return "\(words(operation)) \(words(expiry))"
        case .deleteAll(let prefix): return "delete all \(ShownText.shown(prefix))*"
        case .publishSettings(let settings):
            return "settings of \(settings.instance): history of \(settings.maxHistorySize) bytes"
        case .announce(let attributes):
            let place = attributes.clientAddress.map { "serves clients at \($0)" } ?? "has no client port"
            return "\(attributes.nodeID) \(place), version \(attributes.version)"
        case .compareHashes:
            return "all nodes compute their state hash"
        case .reportHash(let report):
            return "the state of \(report.instance) at index \(report.index) has hash \(report.hash)"
        case .upgrade(let contents):
            return "enable the features of format \(contents.rawValue)"
        }
    }

    private static func words(_ command: ContentsCommand) -> String {
        switch command {
        case .put(let heap, let manifest, let condition, let promise):
            "heap \(ShownText.shown(heap)): \(manifest.size) bytes in \(ShownText.count(manifest.chunks.count, "chunk")), held by "
                + "\(promise.holders.count) in garbage collection round \(promise.sweep)\(words(condition))"
        case .compose(let heap, let parts, let condition, _):
            "heap \(ShownText.shown(heap)): compose from \(ShownText.count(parts.count, "part"))\(words(condition))"
        case .delete(let heap, let condition): "heap \(ShownText.shown(heap)): delete\(words(condition))"
        case .archive(let batch, _):
            "archive \(batch.sessionCount) session logs, add \(batch.packs.count) packs and release \(batch.released.count)"
        case .sweep(let last): "garbage collection of contents after round \(last)"
        }
    }

    /// Shows only the beginning of a session id, since the id is secret.
    private static func words(_ command: MCPSessionCommand) -> String {
        func name(_ id: MCPSessionID) -> String { "MCP session \(id.description.prefix(8))…" }
        return switch command {
        case .open(let id, let revision, let sessionLog):
            "\(name(id)) begins: revision \(ShownText.shown(revision)), session log \(ShownText.shown(sessionLog))"
        case .close(let id): "\(name(id)) ends"
        case .touch(let ids): "keep \(ShownText.count(ids.count, "MCP session")) alive"
        case .subscribe(let id, let uri): "\(name(id)) subscribes to \(ShownText.shown(uri))"
        case .unsubscribe(let id, let uri): "\(name(id)) unsubscribes from \(ShownText.shown(uri))"
        }
    }

    private static func words(_ command: TokenCommand) -> String {
        switch command {
        case .create(let name, let secret, let rules, _, let creator):
            "token \(ShownText.shown(name))\(secret.map { " with id \(Hex.encode($0.id))" } ?? "") "
                + (creator.isEmpty ? "" : "by \(ShownText.shown(creator)) ") + words(rules)
        case .rotate(let name, let secret, _):
            "token \(ShownText.shown(name)) has a new secret with id \(Hex.encode(secret.id))"
        case .revoke(let name): "token \(ShownText.shown(name)) is revoked"
        case .open: "all tokens are deleted, and authentication is disabled"
        }
    }

    private static func words(_ command: LeaseCommand) -> String {
        switch command {
        case .grant(let name, let owner, _, let milliseconds):
            "lease \(ShownText.shown(name)) to \(ShownText.shown(owner)) for \(milliseconds) ms"
        case .release(let claim): "release \(words(claim))"
        case .expire(let claims, let term):
            "expire, as timed in term \(term), \(claims.map(words).joined(separator: ", "))"
        }
    }

    private static func words(_ expiry: KeyExpiry) -> String {
        switch expiry {
        case .after(let milliseconds): "for \(milliseconds) ms"
        case .with(let claim): "attached to \(words(claim))"
        }
    }

    private static func words(_ claim: LeaseClaim) -> String { "lease \(ShownText.shown(claim.name));\(claim.token)" }

    private static func words(_ rules: AccessRules) -> String {
        if rules.isAdministrator { return "has full access" }
        let read = (rules.readsMetrics ? ["metrics"] : []) + rules.read.map(words)
        let parts = [("read", read), ("write", rules.write.map(words))].filter { !$0.1.isEmpty }
        let words = parts.map { "\($0.0) \($0.1.joined(separator: ", "))" }
        return words.isEmpty ? "has no permissions" : "may \(words.joined(separator: ", and "))"
    }

    private static func words(_ scope: AccessRules.Scope) -> String {
        "\(scope.resource)/\(ShownText.shown(scope.name))\(scope.isPrefix ? "*" : "")"
    }

    private static func words(_ comparison: Comparison) -> String {
        let key = ShownText.shown(comparison.key)
        return switch comparison.demand {
        case .value(let value): "\(key) = \(ShownText.shown(value))"
        case .revision(let revision): "\(key) is at revision \(revision)"
        case .exists(let exists): "\(key) is \(exists ? "present" : "absent")"
        }
    }

    private static func words(_ operation: TransactionOperation) -> String {
        switch operation {
        case .put(let key, let value): "put \(ShownText.shown(key)) = \(ShownText.shown(value))"
        case .delete(let key): "delete \(ShownText.shown(key))"
        case .get(let key): "get \(ShownText.shown(key))"
        }
    }

    private static func words(_ action: SessionCommand.Action) -> String {
        switch action {
        case .append(let entry, let expected, let index, let tags):
            "append \(ShownText.shown(Array(entry.code))) -> \(ShownText.shown(entry.outputHeap))\(words(expected))"
                + (index.map { " as entry \($0)" } ?? "")
                + (tags.isEmpty ? "" : ", with \(ShownText.count(tags.count, "tag"))")
        case .fork(let target, let last): "fork to \(ShownText.shown(target))\(last.map { " through \($0)" } ?? "")"
        case .copy(let target): "copy to \(ShownText.shown(target))"
        case .trim(let index): "trim before \(index)"
        case .delete: "delete"
        case .deleteIf(let condition): "delete\(words(condition))"
        case .stage(let batch):
            "add \(batch.entries.count) to stage \(ShownText.shown(batch.stage.id)) at offset \(batch.stage.count)"
        case .discardStage(let id): "discard stage \(ShownText.shown(id))"
        case .write(let write):
            [
                write.truncation.map { "truncate from \($0), " } ?? "",
                write.staged.map { "append stage \(ShownText.shown($0.id)), " } ?? "",
            ].joined()
                + "append \(ShownText.count(write.messages.count, "message")), change \(ShownText.count(write.stateChanges.count, "state field")) and \(ShownText.count(write.keys.count, "key"))"
                + [
                    write.ttl.map { ", TTL \($0) ms" } ?? "", write.binds.map { $0 ? ", as writer" : ", unbind" } ?? "",
                    write.closure == nil ? "" : ", close", words(write.condition),
                ].joined()
        }
    }

    private static func words(_ expected: ExpectedHead) -> String {
        switch expected {
        case .anything: ""
        case .empty: " if empty"
        case .heap(let head): " if the head is \(ShownText.shown(head))"
        }
    }

    private static func words(_ action: HeapCommand.Action) -> String {
        switch action {
        case .replace(let tags): "replace with " + words(tags.map { TagChange(key: $0.key, value: $0.value) })
        case .merge(let changes): "merge " + words(changes)
        case .clear: "clear"
        }
    }

    private static func words(_ changes: [TagChange]) -> String {
        let words = changes.map { change in
            "\(ShownText.shown(change.key)) = " + (change.value.map { ShownText.shown($0) } ?? "(none)")
        }
        return words.isEmpty ? "nothing" : words.joined(separator: ", ")
    }

    private static func words(_ condition: Condition) -> String {
        switch condition {
        case .none: ""
        case .exists: " if present"
        case .absent: " if absent"
        case .matchesAny(let revisions):
            " if at revision \(revisions.map { String($0) }.joined(separator: " or "))"
        }
    }
}
