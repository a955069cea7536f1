import Links
import PeerProtocol
import Raft
import StateMachine

/// The publication of this node's attributes in the replicated state: its client address, version and limits, which all nodes know then.
struct AttributePublication {
    /// The attributes that the state should have.
    var attributes: MemberAttributes? {
        didSet { comparedAt = nil }
    }
    /// Makes them once the limit of the state is known.
    var make: ((_ maxStateSize: UInt64) -> MemberAttributes)?
    /// The same for a standalone node, until its state needs them.
    var makeWhenNeeded: ((_ maxStateSize: UInt64) -> MemberAttributes)?
    /// True if the state had them at the start of this flush.
    var isPublished: Bool = false
    /// The last applied index when `isPublished` was found.
    var comparedAt: LogIndex?
}

extension Replica {
    /// Publishes this node's client address and limits, as soon as it is a member and there is a leader.
    /// - Parameters:
    ///   - clientAddress: `host:port`; `nil` for a node without a client port.
    ///   - isStandalone: true if no other node reads them. The state machine still needs the limit on the state, so
    ///     they are published once half of that is used. A small store thus has only its clients' revisions.
    public func announce(clientAddress: String?, version: String, maxValueSize: UInt64, isStandalone: Bool = false) {
        let make = { [identity] (maxStateSize: UInt64) in
            MemberAttributes(
                instance: identity.instance, nodeID: identity.nodeID, clientAddress: isStandalone ? nil : clientAddress,
                version: version, maxStateSize: maxStateSize, maxValueSize: maxValueSize)
        }
        if isStandalone { publication.makeWhenNeeded = make } else { publication.make = make }
        publication.attributes = stateLimit.flatMap { publication.make?($0) }
    }

    /// Writes the attributes if the state lacks them, like a client's write.
    func publishAttributes(now: Instant) {
        if let make = publication.makeWhenNeeded {
            guard let limit = stateLimit,
                UInt64(stateMachine.contentBytes) > limit / 2 || !stateMachine.memberAttributes.isEmpty
            else { return }
            publication.makeWhenNeeded = nil
            publication.attributes = make(limit)
        }
        if publication.isPublished, publication.comparedAt == stateMachine.lastApplied { return }
        publication.comparedAt = stateMachine.lastApplied
        let isPublished: Bool = publication.attributes.map(stateMachine.memberAttributes.contains) ?? false
        publication.isPublished = isPublished
        guard !isPublished, let attributes = unpublishedAttributes, now >= nextAttempt(of: .attributes) else { return }
        attempt(.attributes, .announce(attributes), now: now)
    }

    /// The attributes, if the state lacks them and they can be written now.
    private var unpublishedAttributes: MemberAttributes? {
        guard let wanted = publication.attributes, !stateMachine.memberAttributes.contains(wanted) else { return nil }
        return mayAttempt(.attributes) ? wanted : nil
    }

    /// True until the attributes are published for the first time.
    var isUnknownToOthers: Bool {
        publication.make != nil && stateMachine.attributes(of: identity.instance) == nil
    }

    var publicationDeadline: Instant {
        !publication.isPublished && unpublishedAttributes != nil ? nextAttempt(of: .attributes) : .never
    }

    /// A heartbeat with what the engine does not know: the audited fault tolerance, and the obstacle to commits.
    func completed(_ request: PeerRequest) -> PeerRequest {
        guard case .heartbeat(var heartbeat) = request.body, let view = heartbeat.view else { return request }
        let obstacle = confirmation.obstacle
        // The engine counts only responses to heartbeats.
        let isOverstated = view.faultTolerance > audit.faultTolerance
        guard obstacle != nil || isOverstated else { return request }
        if isOverstated { heartbeat.view?.faultTolerance = audit.faultTolerance }
        heartbeat.view?.obstacle = obstacle
        return PeerRequest(header: request.header, body: .heartbeat(heartbeat))
    }
}

extension StateMachine {
    /// The attributes that the instance has published.
    func attributes(of instance: InstanceID) -> MemberAttributes? { memberAttributes.first { $0.instance == instance } }
}
