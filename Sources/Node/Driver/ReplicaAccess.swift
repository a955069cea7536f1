import API
import HTTP
import MCP
import Raft
import Replica
import StateMachine
import Transport

/// The replica as the servers use it; implemented by ``ReplicaDriver``.
protocol ReplicaAccess: AnyObject {
    /// The state after all applied entries.
    var stateMachine: StateMachine { get }
    /// True once the cluster has tokens: whoever sends none is refused.
    var isClosed: Bool { get }
    /// The relation of the tokens in `stateMachine` to those of the cluster.
    var tokenStanding: TokenStanding { get }
    /// The reason why this state must not be used, if it is known to be corrupt; else `nil`.
    var corruptionReason: String? { get }
    var standing: ReplicaStanding { get }

    /// Sends a request to the replica. The answer comes later, once, on the loop. Only for ``submit(_:by:for:)``, which checks it before.
    func submit(_ question: ClientRequest.Body, for pending: PendingRequest)
    /// The time for which the node's uploads rest after so many bytes, in milliseconds; see ``LogContention``.
    func takeUploadPause(byteCount: Int) -> UInt64
    /// Writes a line of the audit log.
    func audit(_ event: AuditEvent)
    /// Passes on another node's message.
    func submit(_ message: PeerRequest, for handle: ResponseHandle)
    /// Passes on an operator's request.
    func submit(_ change: AdminRequest, then completion: @escaping (AdminResponse) -> Void)
    /// Reports that an instance has closed its connection to the cluster port.
    func connectionClosed(by instance: InstanceID)
    /// Forwards a client's message to the node that holds its stream.
    func relay(_ message: RelayedMessage, completion: @escaping (HTTPResponse) -> Void)

    /// - Parameter clientAddress: the node's address for clients; `nil` without a client port.
    func nodeState(clientAddress: String?) -> NodeState
    /// Answers with the health of the whole cluster.
    func survey(_ node: NodeState, for handle: ResponseHandle)
    func addMetrics(to document: inout MetricsDocument)
}

extension ReplicaAccess {
    /// Sends a client's request to the replica if its sender may make it. A refusal is answered at once.
    func submit(_ question: ClientRequest.Body, by caller: Caller, for pending: PendingRequest) {
        do throws(Forbidden) {
            let admitted = try caller.admit(question)
            if let change = admitted.administration { audit(.administered(change, by: caller.name)) }
            submit(admitted, for: pending)
        } catch {
            audit(.refused(error.description))
            pending.complete(.forbidden(reason: error.description))
        }
    }

    /// Sends a request to the replica, and calls `completion` with the answer.
    /// - Parameter caller: its sender; the node itself by default.
    func ask(
        _ question: ClientRequest.Body, by caller: Caller = .nodeOperator, then completion: @escaping (Answer) -> Void
    ) {
        submit(question, by: caller, for: .completion(completion))
    }
}

/// The receiver of an answer of the replica.
enum PendingRequest {
    /// An HTTP response that is made from the answer.
    case response(ResponseHandle, (Answer) -> HTTPResponse)
    /// A closure that processes the answer.
    case completion((Answer) -> Void)

    func complete(_ answer: Answer) {
        switch self {
        case .response(let handle, let respond): handle.respond(respond(answer))
        case .completion(let complete): complete(answer)
        }
    }
}
