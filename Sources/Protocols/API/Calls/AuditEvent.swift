public import PeerProtocol
import ReplicaTypes
import StateMachine

/// A line of the audit log: who has administered the cluster, and who was refused. It names no secret.
public enum AuditEvent {
    public enum Result: Equatable {
        /// A change of the members has begun. It can take long, and outlast the node that reports it.
        case requested
        case done
        /// Nothing has changed.
        case rejected(reason: String)
        /// It may have taken effect.
        case unknown(reason: String)
    }

    /// - Parameters:
    ///   - 0: the change, in words.
    ///   - by: see ``sender(_:from:)``.
    ///   - 2: `nil` if the words state the result.
    case administered(String, by: String, Result?)
    /// A request that lacks the permission.
    case refused(String, from: String?)

    /// - Parameter name: of a token or a node; empty if it is unknown.
    public static func sender(_ name: String, from address: String?) -> String {
        (name.isEmpty ? "somebody" : name) + (address.map { " from \($0)" } ?? "")
    }

    /// The line, without its prefix.
    public var text: String {
        switch self {
        case .administered(let change, let sender, nil): "\(sender): \(change)"
        case .administered(let change, let sender, .requested?): "\(sender): \(change): requested"
        case .administered(let change, let sender, .done?): "\(sender): \(change): done"
        case .administered(let change, let sender, .rejected(let reason)?): "\(sender): \(change): rejected: \(reason)"
        case .administered(let change, let sender, .unknown(let reason)?):
            "\(sender): \(change): outcome unknown: \(reason)"
        case .refused(let reason, let address): "refused: \(address.map { "\($0): " } ?? "")\(reason)"
        }
    }
}

extension AuditEvent.Result {
    init(_ response: AdminResponse) {
        self =
            switch response {
            case .done: .done
            case .refused(let refusal) where refusal.code == .timeout: .unknown(reason: refusal.message)
            case .refused(let refusal): .rejected(reason: refusal.message)
            }
    }

    init(_ answer: Answer) {
        self =
            switch answer {
            case .failed(.outcomeUnknown(let reason)): .unknown(reason: reason)
            case .failed: .rejected(reason: APIError(answer).reason?.message ?? "it has failed")
            case .outcome(.token(.exists)): .rejected(reason: "the name or the secret's ID is taken")
            case .outcome(.token(.unknown)): .rejected(reason: "there is no such token, or it has no secret")
            case .outcome(.token(.full)): .rejected(reason: "there are too many tokens or rules")
            case .outcome(.token(.revoked(_, existed: false))): .rejected(reason: "there is no such token")
            default: .done
            }
    }
}

extension Caller {
    /// See ``AuditEvent/sender(_:from:)``.
    public var auditName: String { AuditEvent.sender(name, from: address) }
}

extension AdminRequest {
    /// The change in words.
    public var words: String {
        switch self {
        case .join(let nodeID, let address, _): "join \(nodeID) at \(address)"
        case .leave(let nodeID, _, _): "leave \(nodeID)\(losesCopies ? " --lose-copies" : "")"
        case .replace(let nodeID, _, _): "replace \(nodeID)\(losesCopies ? " --lose-copies" : "")"
        case .transfer(let nodeID): "transfer leadership to \(nodeID)"
        }
    }
}

extension TokenCommand {
    /// The change in words.
    var words: String {
        switch self {
        case .create(let name, _, _, _, _): "create the token \(String(decoding: name, as: UTF8.self))"
        case .rotate(let name, _, _): "rotate the token \(String(decoding: name, as: UTF8.self))"
        case .revoke(let name): "revoke the token \(String(decoding: name, as: UTF8.self))"
        case .open: "delete all tokens and disable authentication"
        }
    }
}
