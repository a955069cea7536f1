import Bytes
public import Diagnostics
public import PeerProtocol
public import Raft
public import ReplicaTypes
public import StateMachine

/// The replica as REST, MCP and etcd's API use it. Implemented by the daemon and by the simulator.
public protocol ReplicaClient: AnyObject {
    /// The state after all applied entries.
    var stateMachine: StateMachine { get }
    /// The same without a copy, for what is read in every request or turn.
    var sharedState: SharedState { get }
    /// True once the cluster has tokens: a request without one is rejected.
    var isClosed: Bool { get }
    /// The relation of the tokens in `stateMachine` to those of the cluster.
    var tokenStanding: TokenStanding { get }
    /// The reason why this state must not be used, if it is known to be corrupt; else `nil`.
    var corruptionReason: String? { get }
    var standing: ReplicaStanding { get }

    /// Sends a request to the replica. `completion` runs later, once.
    func submit(_ request: AdmittedRequest, then completion: @escaping (Answer) -> Void)
    /// Passes on an operator's request.
    /// - Parameter ageMilliseconds: the time since it reached this machine.
    /// - Returns: a closure to call if the operator disconnects.
    func submit(_ change: AdminRequest, ageMilliseconds: UInt64, then completion: @escaping (AdminResponse) -> Void)
        -> () -> Void
    /// Writes a line of the audit log.
    func audit(_ event: AuditEvent)
    /// Adds the sender of a change of the members to the events of all members. Call it before the change is submitted.
    /// - Returns: a closure to call once the change is done.
    func prepareNotice(of change: AdminRequest, by sender: String) -> () -> Void
    /// - Parameter clientAddress: the node's address for clients; `nil` without a client port.
    func nodeState(clientAddress: String?) -> NodeState
}

/// A request that has passed its caller's access rules. Only ``ReplicaClient/admit(_:by:)`` creates one.
public struct AdmittedRequest {
    public let body: ClientRequest.Body
    /// The receiver of the answer must audit it.
    public let audited: AuditedRequest?

    fileprivate init(_ body: ClientRequest.Body, by caller: Caller) {
        self.body = body
        audited = AuditedRequest.of(body, by: caller)
    }
}

extension ReplicaClient {
    public var sharedState: SharedState { SharedState(stateMachine) }
    public func prepareNotice(of _: AdminRequest, by _: String) -> () -> Void { {} }
    public var lastApplied: LogIndex { sharedState.value.position.index }
    public var etcdRevision: Int64 { sharedState.value.etcdRevision }
    public var tokenRevision: UInt64 { sharedState.value.tokenRevision }

    /// Checks a request against its caller's rules, and audits a rejection.
    public func admit(_ request: ClientRequest.Body, by caller: Caller) throws(RequestFailure) -> AdmittedRequest {
        do throws(Forbidden) {
            return AdmittedRequest(try caller.admit(request), by: caller)
        } catch {
            audit(.refused(error.description, from: caller.address))
            throw .forbidden(reason: error.description, resource: error.resource)
        }
    }

    /// Sends a request to the replica if the caller may make it. A forbidden one is answered at once.
    public func ask(_ request: ClientRequest.Body, by caller: Caller, then completion: @escaping (Answer) -> Void) {
        do throws(RequestFailure) {
            submit(try admit(request, by: caller), then: completion)
        } catch {
            completion(.failed(error))
        }
    }

    /// Reads archived blocks for a caller that may read their log.
    public func load(
        _ blocks: [ArchivedBlock], then completion: @escaping (Result<LoadedBlocks, RequestFailure>) -> Void
    ) {
        ask(.contents(.load(blocks)), by: .nodeOperator) { answer in
            switch answer {
            case .blocks(let loaded): completion(.success(loaded))
            case .failed(let failure): completion(.failure(failure))
            default: invariantFailure("a read of blocks was answered with \(answer)")
            }
        }
    }

    /// Waits until this node has applied every write that was acknowledged before, on any node.
    /// - Parameter completion: gets the index of the last applied entry.
    public func readBarrier(then completion: @escaping (Result<UInt64, RequestFailure>) -> Void) {
        ask(.readBarrier, by: .nobody) { answer in
            switch answer {
            case .revision(let index): completion(.success(index))
            case .failed(let failure): completion(.failure(failure))
            default: invariantFailure("a read barrier was answered with \(answer)")
            }
        }
    }
}

extension ClientRequest.Body {
    /// A linearizable read of no data, which every caller may make.
    public static var readBarrier: ClientRequest.Body { .read(.revision, .linearizable) }
}

extension ReplicaClient {
    /// Executes an operator's request while its client waits. A half-close counts as a disconnect, since a relay passes
    /// a close on as one.
    /// - Returns: a closure to call when the connection closes.
    public func administer(
        _ change: AdminRequest, by sender: String, on connection: any AdminConnection,
        then completion: @escaping (AdminResponse) -> Void
    ) -> () -> Void {
        let announce: () -> Void = prepareNotice(of: change, by: sender)
        let abandon = submit(change, ageMilliseconds: connection.inputAgeMilliseconds) { [self] response in
            audit(.administered(change.words, by: sender, AuditEvent.Result(response)))
            if response == .done { announce() }
            completion(response)
        }
        if connection.hasClientDisconnected {
            abandon()
        } else {
            audit(.administered(change.words, by: sender, .requested))
            connection.onInputEnd(abandon)
        }
        return abandon
    }
}
