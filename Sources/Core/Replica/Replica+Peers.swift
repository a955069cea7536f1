import Chunks
import Diagnostics
import Links
import Members
import PeerProtocol
import Raft
import ReplicaTypes

// Messages of other nodes: a request is answered here or by the engine, an answer goes to the part that has asked.

extension Replica {
    func handlePeerRequest(_ request: PeerRequest, token: UInt64, now: Instant) {
        switch request.body {
        case .invite, .suspend, .joinCheck: return discover(now: now) { discovery.answer(request, token: token, $0) }
        default: break
        }
        guard discovery.admit(request, to: raft.clusterID) else {
            discover(now: now) { discovery.noteRejected(request, $0, now: now) }
            return refuse(.otherCluster, request, token: token)
        }
        guard request.isFromAnother(than: identity.instance) else {
            return refuse(.otherInstance, request, token: token)
        }
        if case .ping(let ping) = request.body { return answer(ping, request, token: token, now: now) }
        if let member = raft.configuration.member(of: request.header.sender.instance) {
            reachability.heard(address(of: member), now: now)
        }
        dispatch(request, token: token, now: now)
    }

    /// Passes a request from another node of this cluster to the part that serves it.
    private func dispatch(_ request: PeerRequest, token: UInt64, now: Instant) {
        func stepEngine(_ body: RaftRequest.Body) {
            raft.step(.request(RaftRequest(header: request.header, body: body), token: token), now: now)
        }
        switch request.body {
        case .invite, .ping, .suspend, .joinCheck: break
        case .hello(let hello):
            // A member that has never received an entry sends hellos instead of pings.
            links.notePing(from: request.header.sender.instance, now: now)
            if raft.isFormed { noteAddresses(in: hello, from: request.header.sender) }
            membership.noteHello(hello, request.header, in: raft.configuration, now: now)
            reply(.hello(discovery.answer(hello, request.header, discoveryView)), to: request.header, token: token)
        case .appendEntries(let append) where contradictsCommittedEntry(append, term: request.header.term):
            rejectContradiction(request.header, token: token)
        case .appendEntries(let append): stepEngine(.appendEntries(append))
        case .requestVote(let vote): stepEngine(.requestVote(vote))
        case .timeoutNow: stepEngine(.timeoutNow)
        case .heartbeat(let heartbeat):
            stepEngine(.heartbeat(heartbeat))
            if let view = heartbeat.view, raft.leader?.instance == request.header.sender.instance {
                confirmation.note(view)
            }
        case .readIndex, .renewLeases:
            if let refusal = refusal(of: request.header) { return refuse(refusal, request, token: token) }
            // A corrupt node may not know of it, and must not serve reads either.
            if isCorrupt(request.header.sender.instance) {
                return reply(.readIndex(.notLeader), to: request.header, token: token)
            }
            let leases = if case .renewLeases(let leases) = request.body { leases } else { [UInt64]() }
            reads.fromPeers.append(.peer(header: request.header, token: token, leases: leases))
        case .propose(let propose):
            if let refusal = refusal(of: request.header) { return refuse(refusal, request, token: token) }
            forwards.arrived.append((propose, request.header, token: token, at: now))
        case .installSnapshot(let chunk):
            receiveSnapshotChunk(SnapshotReceiver.Request(chunk: chunk, header: request.header, token: token), now: now)
        case .leaseTime(let lease):
            if let refusal = refusal(of: request.header) { return refuse(refusal, request, token: token) }
            tellLeaseTime(of: lease, to: request.header, token: token, now: now)
        case .chunks(let question):
            if let refusal = refusal(of: request.header) { return refuse(refusal, request, token: token) }
            stepChunks(.request(question, from: request.header, token: token), now: now)
        case .administer(let admin):
            if let refusal = refusal(of: request.header) { return refuse(refusal, request, token: token) }
            coordinate(now: now) { membership.enqueue(admin, from: request.header, token: token, $0) }
        case .withdraw(let admin):
            coordinate(now: now) { membership.withdraw(admin, forwardedBy: request.header.sender, $0) }
            reply(.administer(.done), to: request.header, token: token)
        }
    }

    private func answer(_ ping: Ping, _ request: PeerRequest, token: UInt64, now: Instant) {
        let sender: InstanceID = request.header.sender.instance
        if raft.hasRemoved(sender, numbered: ping.member) { return refuse(.removed, request, token: token) }
        if let member = raft.configuration.member(of: sender) { membership.noteAlive(member) }
        if let refusal = refusal(of: request.header) { return refuse(refusal, request, token: token) }
        links.notePing(from: sender, now: now)
        if !request.isLinkCheck { links.readers.note(ping.hasReaders, at: sender) }
        if ping.transfer != .none {
            leadershipTransfer.placement.noteTransfer(ping.transfer, from: request.header.term, now: now)
        }
        reply(.ping(condition(for: sender, now: now)), to: request.header, token: token)
    }

    /// True once a leader has sent entries that contradict committed ones.
    public var hasSeenDivergedLog: Bool { reported.contradictedTerm != nil }

    /// True if accepting the entries would replace a committed one. No correctly elected leader sends them.
    private func contradictsCommittedEntry(_ append: AppendEntries, term: Term) -> Bool {
        guard append.previous.index < raft.commitIndex, term >= raft.currentTerm else { return false }
        return append.entries.contains {
            (raft.log.base.index...raft.commitIndex).contains($0.index) && !raft.log.matches($0.position)
        }
    }

    private func rejectContradiction(_ header: PeerHeader, token: UInt64) {
        reply(.appendEntries(.staleTerm), to: header, token: token)
        guard reported.contradictedTerm != header.term else { return }
        reported.contradictedTerm = header.term
        report(
            .error,
            """
            rejected entries from \(header.sender) that contradict committed ones. The logs have diverged, for example \
            because a data directory was copied or rolled back: back up every member before you replace any
            """)
    }

    /// The reason to refuse requests that another node forwards for its clients: it must be a bound member, and mean this very instance.
    private func refusal(of header: PeerHeader) -> Refusal? {
        if raft.configuration.isMember(header.sender.instance) {
            return header.recipient == identity.instance ? nil : .unbound
        }
        let namesake = raft.configuration.member(named: header.sender.nodeID)
        return namesake?.instance == nil ? .unbound : .wiped
    }

    private func refuse(_ refusal: Refusal, _ request: PeerRequest, token: UInt64) {
        reply(.refused(refusal), to: request.header, token: token)
    }

    /// Answers a request of another node.
    /// - Parameters:
    ///   - header: that of the request.
    ///   - token: names the connection that it came from.
    func reply(_ body: PeerResponse.Body, to header: PeerHeader, token: UInt64) {
        effects.append(.reply(PeerResponse(header: raft.header(for: header.sender.instance), body: body), token: token))
    }

    /// Reports that another node knows this one's id with another data directory.
    private func reportWiped(to sender: Identity) {
        guard !reported.isWiped else { return }
        reported.isWiped = true
        report(.error, "\(sender) rejects this node: \(MembershipError.boundToAnother(nodeID: identity.nodeID))")
    }

    func handlePeerResponse(_ response: PeerResponse, context: SendContext, now: Instant) {
        switch context {
        // A node that is to join may belong to another cluster, and then the operator must know.
        case .membership(let purpose):
            if case .forward = purpose { break }
            return coordinate(now: now) { membership.received(response, for: purpose, $0) }
        case .query(let query):
            return discover(now: now) { discovery.ended(query, .response(response), $0, now: now) }
        case .reminder: return
        case .linkCheck(let instance): return links.checkEnded(of: instance, failure: nil, now: now)
        case .ping(let instance, let number, let time):
            if response.body == .refused(.removed) {
                raft.step(.dismissed(number), now: now)
                limits.basis = nil
            }
            return pingEnded(of: instance, response, sentAt: time, now: now)
        case .consensus(let number):
            guard case .refused(let refusal) = response.body, let member = raft.configuration[number] else { break }
            membership.noteResponse(response, at: member, of: raft.clusterID, now: now)
            if refusal == .otherCluster { remind(response.header, at: member, now: now) }
        case .discovery(.greeting(let address)):
            return discover(now: now) { discovery.greetingAnswered(response.header, at: address, $0, now: now) }
        default: break
        }
        if case .refused(.wiped) = response.body { reportWiped(to: response.header.sender) }
        guard !discovery.isForeign(response.header, to: raft.clusterID) else {
            let reason = discovery.describeForeign(response.header, to: raft.clusterID)
            return sendFailed(context, .notSent(reason: reason), now: now)
        }
        if let (address, reason) = impostor(in: response, context) {
            reachability.failed(address, reason, now: now)
        } else {
            noteHeard(context, now: now)
        }
        dispatch(response, context: context, now: now)
    }

    /// Passes a response from another node of this cluster to the part that has sent the request.
    private func dispatch(_ response: PeerResponse, context: SendContext, now: Instant) {
        func stepEngine(_ body: RaftResponse.Body, from member: Member.Number) {
            if case .append = context { confirmation.appended(to: member, failure: nil) }
            guard mayBind(member, to: response.header.sender, now: now) else { return }
            raft.step(.response(RaftResponse(header: response.header, body: body), from: member), now: now)
        }
        switch (response.body, context) {
        case (.requestVote(let vote), .consensus(let member)): stepEngine(.requestVote(vote), from: member)
        case (.appendEntries(let append), .append(let member)): stepEngine(.appendEntries(append), from: member)
        case (.heartbeat(let heartbeat), .consensus(let member)): stepEngine(.heartbeat(heartbeat), from: member)
        case (.refused(let refusal), .consensus(let member)), (.refused(let refusal), .append(let member)):
            stepEngine(.refused(refusal), from: member)
        case (.timeoutNow, .consensus): break
        case (.installSnapshot(let answer), .snapshot(_, let transfer)):
            updateSender(now: now) { $0.received(answer, header: response.header, transfer: transfer, $1) }
        case (.refused, .snapshot(_, let transfer)): sender.sendFailed(transfer: transfer, now: now)
        case (.leaseTime(let milliseconds), .leaseTime(let request)): answer(.leaseTime(milliseconds), to: request)
        case (.chunks(let answer), .chunks(let number)): stepChunks(.response(answer, id: number), now: now)
        case (.administer, .membership(let purpose)):
            coordinate(now: now) { membership.received(response, for: purpose, $0) }
        case (.propose(let answer), .forward(let batch)):
            receiveForwarded(answer, batch: batch, from: response.header.sender, now: now)
        case (.readIndex(let answer), .readIndex(let round)):
            receiveReadIndex(answer, round: round, header: response.header, now: now)
        case (.hello(let answer), .discovery(let purpose)):
            discover(now: now) { discovery.answered(purpose, answer, response.header, $0, now: now) }
        case (.hello(let answer), .search(let address)): searchAnswered(answer, response.header, at: address, now: now)
        default:
            sendFailed(context, .lost(reason: "sent a response to a different request"), now: now)
        }
    }

    func sendFailed(_ context: SendContext, _ failure: SendFailure, now: Instant) {
        if let address = address(of: context) { reachability.failed(address, failure.reason, now: now) }
        switch context {
        case .consensus(let member): raft.step(.requestFailed(member), now: now)
        case .ping(let instance, _, let time):
            pingEnded(of: instance, nil, failure: failure.reason, sentAt: time, now: now)
        case .linkCheck(let instance): links.checkEnded(of: instance, failure: failure.reason, now: now)
        case .append(let member):
            links.suspect(now: now)
            // One that was sent and not answered in time may be with a slow disk.
            if case .notSent(let reason) = failure { confirmation.appended(to: member, failure: reason) }
            raft.step(.unreachable(member), now: now)
        case .forward(let batch):
            noteRequestFailure(failure, now: now)
            forwardFailed(batch: batch, now: now)
        case .readIndex(let round):
            noteRequestFailure(failure, now: now)
            readIndexFailed(round: round, now: now)
        case .discovery(let purpose):
            discover(now: now) { discovery.failed(purpose, reason: failure.reason, $0, now: now) }
        case .query(let query):
            let result: Discovery.QueryResult =
                failure.isStarting
                ? .starting(failure.reason) : .failure(failure.reason)
            discover(now: now) { discovery.ended(query, result, $0, now: now) }
        case .search(let address): endSearch(at: address, nil, now: now)
        case .snapshot(_, let transfer): sender.sendFailed(transfer: transfer, now: now)
        case .membership(let purpose): coordinate(now: now) { membership.failed(purpose, failure, $0) }
        case .leaseTime(let request):
            answer(.failed(.unavailable(reason: "the leader did not respond: \(failure.reason)")), to: request)
        case .chunks(let number): stepChunks(.response(nil, id: number), now: now)
        case .reminder: break
        }
    }

    /// The address that was asked, and a description of the node that has responded there in place of a member; `nil` for
    /// the member itself. Such a node acknowledges no entries.
    private func impostor(in response: PeerResponse, _ context: SendContext) -> (address: String, reason: String)? {
        switch response.body {
        case .refused, .hello, .requestVote: break
        default: return nil
        }
        let sender = response.header.sender
        guard let asked = address(of: context),
            let member = raft.configuration.members.first(where: { address(of: $0) == asked })
        else { return nil }
        if member.nodeID ?? sender.nodeID != sender.nodeID {
            return (asked, "\(sender.nodeID) responds at its address")
        }
        let isWiped = member.instance ?? sender.instance != sender.instance
        return isWiped ? (asked, "responds with another data directory") : nil
    }

    private func noteHeard(_ context: SendContext, now: Instant) {
        if let address = address(of: context) { reachability.heard(address, now: now) }
        switch context {
        case .forward, .readIndex: confirmation.requested(failure: nil, now: now)
        default: break
        }
    }

    /// One that was sent and not answered tells of the leader, and not of the way to it.
    private func noteRequestFailure(_ failure: SendFailure, now: Instant) {
        links.suspect(now: now)
        if case .notSent(let reason) = failure { confirmation.requested(failure: reason, now: now) }
    }

    /// The member of that number, or a removed one that is still told of its removal.
    func member(_ number: Member.Number) -> Member? {
        // In two steps: a call of the engine copies it, and this is asked several times a request.
        if let member = raft.configuration[number] { return member }
        return raft.removedMember(number)
    }

    private func address(of context: SendContext) -> String? {
        switch context {
        case .consensus(let number), .append(let number), .snapshot(let number, _):
            member(number).map { address(of: $0) }
        case .search(let address), .discovery(.hello(let address)), .discovery(.greeting(let address)),
            .discovery(.namesake(let address)):
            address
        case .forward, .readIndex, .membership, .discovery(.knock), .chunks, .leaseTime, .reminder, .ping,
            .linkCheck, .query:
            nil
        }
    }
}

extension PeerRequest {
    /// False for a message that claims to come from this very instance: a mistake or a forgery. A hello is answered nevertheless, so that
    /// a node that lists itself finds out.
    fileprivate func isFromAnother(than instance: InstanceID) -> Bool {
        if case .hello = body { return true }
        return header.sender.instance != instance
    }
}
