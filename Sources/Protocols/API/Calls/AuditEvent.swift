public import PeerProtocol
import ReplicaTypes
import StateMachine

/// A line of the audit log: who has administered the cluster, and who was refused. It names no secret.
public enum AuditEvent {
    /// - Parameters:
    ///   - 0: the change, in words.
    ///   - by: the name of a token or a node; empty if it is unknown.
    case administered(String, by: String)
    case refused(String)
}

extension ClientRequest.Body {
    /// The thing that the request administers, in words; `nil` for the requests of clients.
    var administration: String? {
        switch self {
        case .write(.token(let command), _): command.words
        case .write(.purge(.request), _): "purge deleted data"
        case .read(.snapshot, _): "take a backup"
        case .write(.backup(.unschedule), _): "remove the backup schedule"
        default: nil
        }
    }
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
