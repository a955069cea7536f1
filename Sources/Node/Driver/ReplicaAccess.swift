import API
import Diagnostics
import HTTP
import MCP
import PeerProtocol
import Raft
public import ReplicaTypes
import StateMachine
public import Transport

/// The replica as the servers use it, with what needs a connection; implemented by ``ReplicaDriver``.
protocol ReplicaAccess: ReplicaClient {
    /// Sends a request to the replica. The answer comes later, once, on the loop.
    func submit(_ request: AdmittedRequest, for pending: PendingRequest)
    /// The time for which the node's uploads rest after so many bytes, in milliseconds; see ``LogContention``.
    func takeUploadPause(byteCount: Int) -> UInt64
    /// Jobs complete in the order of their submission.
    func spool(_ job: SpoolJob, completion: @escaping (SpoolJob.Result) -> Void)
    func logExcerpt() -> LogExcerpt
    /// Passes on another node's message.
    func submit(_ message: PeerRequest, for handle: ResponseHandle)
    /// Reports that an instance has closed its connection to the cluster port.
    func connectionClosed(by instance: InstanceID)
    /// A large transfer on a connection from this instance is slow, but advancing.
    func noteSlowTransfer(with instance: InstanceID, isCongested: Bool)
    /// Forwards a client's message to the node that holds its stream.
    func relay(_ message: RelayedMessage, completion: @escaping (HTTPResponse) -> Void)

    /// Finds the health of the whole cluster.
    func survey(_ node: NodeState, then completion: @escaping ClusterSurvey.Completion)
    var timeline: TimelineRecorder? { get }
    var health: HealthMonitor? { get }
    /// Asks each of the other members for a document.
    /// - Parameter completion: gets their responses by node ID; `nil` for a member that has not responded.
    func askMembers(for path: String, then completion: @escaping ([(nodeID: String, body: [UInt8]?)]) -> Void)
    /// Records a change of the members that another node has received.
    func record(_ notice: ChangeNotice)
    /// The address at which the members reach this node.
    var memberAddress: String { get }
    func addMetrics(to document: inout MetricsDocument)
}

extension ReplicaAccess {
    /// Sends a client's request to the replica if its sender may make it. A refusal is answered at once.
    func submit(_ question: ClientRequest.Body, by caller: Caller, for pending: PendingRequest) {
        do throws(RequestFailure) {
            submit(try admit(question, by: caller), for: pending)
        } catch {
            pending.complete(.failed(error))
        }
    }

    /// Executes an operator's request that has come over HTTP.
    func administer(_ change: AdminRequest, by caller: Caller, _ handle: ResponseHandle) {
        let name: String = caller.name.isEmpty ? handle.client.certificateNames.first ?? "" : caller.name
        let sender: String = AuditEvent.sender(name, from: handle.client.ip)
        let abandon = administer(change, by: sender, on: handle) { handle.respond(Administration.response(to: $0)) }
        handle.onClose(abandon)
    }

    func submit(_ request: AdmittedRequest, then completion: @escaping (Answer) -> Void) {
        submit(request, for: .completion(completion))
    }
}

extension ResponseHandle: AdminConnection {}

/// The receiver of an answer of the replica.
enum PendingRequest {
    /// An HTTP response that is made from the answer.
    case response(ResponseHandle, (Answer) -> HTTPResponse)
    /// A closure that processes the answer.
    case completion((Answer) -> Void, isAbandoned: (() -> Bool)? = nil)

    /// True if the client has cancelled the request, or has probably gone. It is still completed.
    var isAbandoned: Bool {
        if case .response(let handle, _) = self { return handle.hasClientEnded }
        return if case .completion(_, let isAbandoned?) = self { isAbandoned() } else { false }
    }

    func complete(_ answer: Answer) {
        switch self {
        case .response(let handle, let respond): handle.respond(respond(answer))
        case .completion(let complete, _): complete(answer)
        }
    }
}
