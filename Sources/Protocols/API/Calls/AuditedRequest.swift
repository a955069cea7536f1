import Etcd
public import ReplicaTypes
import StateMachine

/// A request whose outcome is audited.
public final class AuditedRequest {
    private enum Subject {
        case administration(words: String)
        /// A delete by prefix or range. The line omits the prefix, since no purge erases log output.
        case bulkDeletion(noun: String)
    }

    private let subject: Subject
    private let sender: String

    private init(_ subject: Subject, by caller: Caller) {
        self.subject = subject
        sender = caller.auditName
    }

    /// A failable initializer would allocate for every request.
    /// - Returns: `nil` for any other request.
    @inline(__always)
    static func of(_ request: ClientRequest.Body, by caller: Caller) -> AuditedRequest? {
        // One switch, since each would copy the request.
        let subject: Subject? =
            switch request {
            case .write(let operation, _):
                operation.administration.map(Subject.administration) ?? operation.bulkNoun.map(Subject.bulkDeletion)
            case .read(.snapshot, _): .administration(words: "take a backup")
            default: nil
            }
        return subject.map { AuditedRequest($0, by: caller) }
    }

    /// - Returns: `nil` for a deletion that has deleted nothing.
    public func event(for answer: Answer) -> AuditEvent? {
        switch subject {
        case .administration(let words): .administered(words, by: sender, AuditEvent.Result(answer))
        case .bulkDeletion(let noun): Self.deletion(of: noun, answer).map { .administered($0, by: sender, nil) }
        }
    }

    private static func deletion(of noun: String, _ answer: Answer) -> String? {
        func amount(_ count: UInt64) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
        return switch answer {
        case .outcome(.deletedAll(let revision, let count, _)) where count > 0:
            "delete \(amount(count)) by prefix at revision \(revision)"
        case .outcome(.queue(.cancelled(let count, _))) where count > 0: "cancel \(amount(count)) by prefix"
        case .outcome(.etcd(let result)) where result.response?.deletedCount ?? 0 > 0:
            "delete \(amount(result.response?.deletedCount ?? 0)) by range at etcd revision \(result.revision)"
        case .failed(.outcomeUnknown): "delete \(noun)s by prefix or range, with an unknown outcome"
        default: nil
        }
    }
}

extension Operation {
    /// The thing that it administers, in words; `nil` for the writes of clients.
    fileprivate var administration: String? {
        switch self {
        case .token(let command): command.words
        case .purge(.request): "purge deleted data"
        case .backup(.unschedule): "remove the backup schedule"
        default: nil
        }
    }

    fileprivate var bulkNoun: String? {
        switch self {
        case .deleteAll: "key"
        case .deleteSessions: "session log"
        case .queue(let command): if case .cancelAll = command.action { "job" } else { nil }
        case .etcd(.operation(.put)): nil
        case .etcd(.operation(let request)): request.contains { $0.deleteRange?.keys.isSingle == false } ? "key" : nil
        case .underLease(_, _, let operation): operation.bulkNoun
        default: nil
        }
    }
}

extension ResponseOp {
    fileprivate var deletedCount: UInt64 {
        txn?.responses.reduce(0) { $0 + $1.deletedCount } ?? UInt64(clamping: deleteRange?.deleted ?? 0)
    }
}
