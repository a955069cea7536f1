import Bytes
import Raft

/// The requests of operators at this node, until they are answered.
///
/// The leader carries them out. Any node takes a request, passes it on, and asks the next leader if one fails. That is safe because a
/// repeated request changes nothing: a join or a transfer finds itself done, a leave is done when the member is gone, and a replacement when
/// the disk is.
struct Administration {
    struct Request {
        enum State: Equatable {
            /// Until the next attempt, or until there is a leader.
            case waiting(until: Instant)
            /// This leader was asked, in the message with this number.
            case asked(number: UInt64, leader: InstanceID)
            /// In this node's own queue, since it leads.
            case queued
        }

        let id: UInt64
        let request: AdminRequest
        /// The deadlines for a leader to take it, and for its answer.
        let begin: Instant
        let end: Instant
        /// True if it removes a node that was a member when the request came.
        let removesMember: Bool
        var state = State.waiting(until: .zero)
        /// The number of leaders that were asked, this node included.
        var tries = 0
    }

    /// The time that an operator waits for a request that a leader has taken.
    static let timeoutMilliseconds: UInt64 = 10_000
    /// A leader answers other nodes earlier by this, so that its reason for a timeout arrives before theirs.
    static let answerMarginMilliseconds: UInt64 = 1_000
    static let maximumRequests = 64

    var requests: [Request] = []
    private var nextNumber: UInt64 = 1

    mutating func takeNumber() -> UInt64 {
        defer { nextNumber += 1 }
        return nextNumber
    }

    func place(of number: UInt64) -> Int? {
        requests.firstIndex { if case .asked(number, _) = $0.state { true } else { false } }
    }
}

extension Replica {
    func administer(_ request: AdminRequest, id: UInt64, now: Instant) {
        if discovery.standing == .checking, !isStopping { return heldRequests.append(.administer(request, id: id)) }
        let request = request.resolved(in: raft.configuration)
        if let refusal = refusal(of: request) ?? upgradeRefusal(of: request) {
            return effects.append(.administered(.refused(refusal), to: id))
        }
        administration.requests.append(
            Administration.Request(
                id: id, request: request, begin: now.advanced(byMilliseconds: settings.requestTimeoutMilliseconds),
                end: now.advanced(byMilliseconds: Administration.timeoutMilliseconds),
                removesMember: request.takesOut(of: raft.configuration)))
    }

    /// The reason why this node does not pass a request on; `nil` if it does.
    private func refusal(of request: AdminRequest) -> AdminRefusal? {
        if isStopping {
            return AdminRefusal(
                code: .unavailable, message: "node \(identity.nodeID) is shutting down; use another node")
        }
        if !discovery.acceptsAdministration, let reason = discovery.advice(discoveryView) {
            return AdminRefusal(code: .unavailable, message: reason)
        }
        if let flaw = request.flaw { return AdminRefusal(code: .invalid, message: flaw) }
        guard administration.requests.count < Administration.maximumRequests else {
            return AdminRefusal(
                code: .unavailable,
                message:
                    "\(administration.requests.count) membership changes are already pending on this node; retry later")
        }
        return nil
    }

    /// Passes requests on, also after a failure, and ends those whose time is up.
    func driveAdministration(now: Instant) {
        for request in administration.requests where now >= deadline(of: request) { expire(request, now: now) }
        for request in administration.requests where isKnownToBeDone(request) { finishAdminRequest(request.id, .done) }
        for place in administration.requests.indices {
            switch administration.requests[place].state {
            case .queued: break
            case .asked(_, let asked):
                // There is another leader now: it is asked, whatever came of the first question.
                if let leader = raft.leader?.instance, leader != asked { route(at: place, now: now) }
            case .waiting(let until): if until <= now { route(at: place, now: now) }
            }
        }
    }

    private func route(at place: Int, now: Instant) {
        let request = administration.requests[place]
        if raft.isLeader {
            administration.requests[place].state = .queued
            administration.requests[place].tries += 1
            membership.queue.append(
                MembershipChange(source: .own(id: request.id), request: request.request, deadline: request.end))
        } else if let leader = raft.leader, let address = address(of: leader.instance) {
            let number = administration.takeNumber()
            administration.requests[place].state = .asked(number: number, leader: leader.instance)
            administration.requests[place].tries += 1
            let message = PeerRequest(header: raft.header(for: leader.instance), body: .administer(request.request))
            effects.append(.send(message, to: address, .administration, .administer(number)))
        } else {
            administration.requests[place].state = .waiting(until: now)
        }
    }

    /// True if this node's own log shows that a request is done, whichever leader has done it: the disk is gone, or this node itself. It may be
    /// behind, and not know yet that another member was let in again since.
    private func isKnownToBeDone(_ request: Administration.Request) -> Bool {
        guard request.removesMember, request.state != .queued else { return false }
        return switch request.request {
        case .leave(let name, _): name == identity.nodeID && admission.isRemoved
        // It may have meant a disk that was replaced long ago: only a repeated request is done by that.
        case .replace: request.tries > 1 && !request.request.takesOut(of: raft.committedConfiguration.configuration)
        case .join, .transfer: false
        }
    }

    // MARK: Answers

    func receiveAdminAnswer(_ answer: AdminResponse, id number: UInt64, now: Instant) {
        guard let place = administration.place(of: number) else { return }
        let request = administration.requests[place]
        switch answer {
        case .refused(let refusal) where isToBeRepeated(request, after: refusal): retry(at: place, now: now)
        case .refused, .done: finishAdminRequest(request.id, result(of: request, answer))
        }
    }

    /// True if another leader has to be asked, or if an earlier attempt may have replaced the disk: then this node's own log will tell.
    private func isToBeRepeated(_ request: Administration.Request, after refusal: AdminRefusal) -> Bool {
        refusal.code == .notLeader || refusal.code == .unavailable && request.removesMember && request.tries > 1
    }

    /// The result of a request: an earlier attempt has removed the member that this one did not find.
    private func result(of request: Administration.Request, _ answer: AdminResponse) -> AdminResponse {
        guard case .refused(let refusal) = answer, refusal.code == .notFound else { return answer }
        return request.removesMember && request.tries > 1 ? .done : answer
    }

    func adminSendFailed(_ number: UInt64, now: Instant) {
        if let place = administration.place(of: number) { retry(at: place, now: now) }
    }

    private func retry(at place: Int, now: Instant) {
        administration.requests[place].state = .waiting(
            until: now.advanced(byMilliseconds: settings.retryDelayMilliseconds))
    }

    /// Takes the result of a request that this node was to carry out as leader.
    func finishOwnAdminRequest(_ id: UInt64, _ answer: AdminResponse, now: Instant) {
        guard let place = administration.requests.firstIndex(where: { $0.id == id }) else { return }
        let request = administration.requests[place]
        if case .refused(let refusal) = answer, isToBeRepeated(request, after: refusal) {
            administration.requests[place].state = .waiting(until: now)
        } else {
            finishAdminRequest(id, result(of: request, answer))
        }
    }

    func finishAdminRequest(_ id: UInt64, _ answer: AdminResponse) {
        guard let place = administration.requests.firstIndex(where: { $0.id == id }) else { return }
        administration.requests.remove(at: place)
        effects.append(.administered(answer, to: id))
    }

    // MARK: Time

    private func deadline(of request: Administration.Request) -> Instant {
        request.tries == 0 ? request.begin : request.end
    }

    private func expire(_ request: Administration.Request, now: Instant) {
        // The leader's queue has the same deadline, and knows the reason better.
        guard request.state != .queued else { return }
        var reason = unavailability(now: now)
        if case .asked(_, let asked) = request.state, let leader = raft.leader, leader.instance == asked {
            reason = "the leader \(leader) has not responded to the request"
        }
        finishAdminRequest(
            request.id,
            .refused(
                request.tries == 0
                    ? AdminRefusal(code: .unavailable, message: reason)
                    : AdminRefusal(
                        code: .timeout,
                        message: "the outcome is unknown: \(reason). It is safe to retry")
            ))
    }

    /// Ends all requests, since this node is about to end.
    func endAdministration() {
        for request in administration.requests {
            let message = "node \(identity.nodeID) is shutting down; use another node"
            let code = request.tries == 0 ? AdminRefusal.Code.unavailable : .timeout
            finishAdminRequest(request.id, .refused(AdminRefusal(code: code, message: message)))
        }
    }

    var administrationDeadline: Instant {
        guard !administration.requests.isEmpty else { return .never }
        let canRoute = raft.isLeader || raft.leader.map { raft.configuration.member(of: $0.instance) != nil } ?? false
        return administration.requests.reduce(.never) { earliest, request in
            guard request.state != .queued else { return earliest }
            var due = deadline(of: request)
            if canRoute, case .waiting(let until) = request.state { due = min(due, until) }
            return min(earliest, due)
        }
    }
}

extension AdminRequest {
    /// The reason why the request is invalid whatever the members are; `nil` if it is valid.
    fileprivate var flaw: String? {
        switch self {
        case .join(let nodeID, let address, _): AdminRequest.flaw(nodeID) ?? AdminRequest.flaw(ofAddress: address)
        // A member that has not told its id goes by its address.
        case .leave(let name, _), .replace(let name, _, _), .transfer(let name): AdminRequest.flaw(name)
        }
    }

    private static func flaw(_ nodeID: String) -> String? {
        let limit = PeerCodec.maximumNodeIDSize
        guard (1...limit).contains(nodeID.utf8.count) else { return "a node id must have 1 to \(limit) bytes" }
        return nil
    }

    private static func flaw(ofAddress address: String) -> String? {
        let limit = PeerCodec.maximumAddressSize
        guard (1...limit).contains(address.utf8.count) else { return "an address must have 1 to \(limit) bytes" }
        return nil
    }
}
