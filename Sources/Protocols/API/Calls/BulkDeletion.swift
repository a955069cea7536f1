import Etcd
public import ReplicaTypes
import StateMachine

/// A delete by prefix or range, whose outcome is audited. The line omits the prefix, since no purge erases log output.
public final class BulkDeletion {
    private let noun: String
    private let caller: String

    private init(noun: String, caller: String) {
        self.noun = noun
        self.caller = caller
    }

    /// A failable initializer would allocate for every request.
    /// - Returns: `nil` for any other request.
    @inline(__always)
    static func of(_ request: ClientRequest.Body, by caller: Caller) -> BulkDeletion? {
        guard case .write(let operation, _) = request, let noun = operation.bulkNoun else { return nil }
        return BulkDeletion(noun: noun, caller: caller.name)
    }

    /// - Returns: `nil` if it has deleted nothing.
    public func event(for answer: Answer) -> AuditEvent? {
        switch answer {
        case .outcome(.deletedAll(let revision, let count, _)) where count > 0:
            .administered("delete \(amount(count)) by prefix at revision \(revision)", by: caller)
        case .outcome(.queue(.cancelled(let count, _))) where count > 0:
            .administered("cancel \(amount(count)) by prefix", by: caller)
        case .outcome(.etcd(let result)) where result.response?.deletedCount ?? 0 > 0:
            .administered(
                "delete \(amount(result.response?.deletedCount ?? 0)) by range at etcd revision \(result.revision)",
                by: caller)
        case .failed(.outcomeUnknown):
            .administered("delete \(noun)s by prefix or range, with an unknown outcome", by: caller)
        default: nil
        }
    }

    private func amount(_ count: UInt64) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
}

extension Operation {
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
