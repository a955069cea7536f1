import Bytes
import Links
import Members
import PeerProtocol
import Raft
import StateMachine

// Gives `Discovery` its view of this node, and executes its outputs.
extension Replica {
    var discoveryView: Discovery.View {
        var view = Discovery.View(
            raft, lastApplied: stateMachine.lastApplied, isStopping: isStopping,
            isAdministering: membership.hasRequests)
        view.isUnused =
            stateMachine.contentBytes == 0 && stateMachine.lastApplied == raft.log.lastIndex
            && (raft.hasCommittedInTerm || raft.leader != nil && freshness.hasCaughtUp)
        return view
    }

    /// Makes a call of `discovery` that may have outputs.
    func discover<Result>(now: Instant, _ call: (Discovery.View) -> Result) -> Result {
        let result = call(discoveryView)
        for output in discovery.takeOutputs() {
            switch output {
            case .report(let report): effects.append(.report(report))
            case .engine(let event): raft.step(event, now: now)
            case .send(let hello, let purpose): send(hello, .discovery(purpose))
            case .query(let body, let target, let query):
                // Without a cluster ID, the nodes of every cluster respond.
                var header = raft.header(for: .none)
                header.clusterID = .none
                let channel: Channel = if case .hello = body { .control } else { .administration }
                effects.append(.send(PeerRequest(header: header, body: body), to: target, channel, .query(query)))
            case .reply(let body, let header, let token): reply(body, to: header, token: token)
            case .write(let operations): emitSideJob(SideWork(operations: operations))
            case .requestJoin(let target, let asLearner):
                effects.append(
                    .requestJoin(to: target, nodeID: identity.nodeID, address: discovery.address, asLearner: asLearner))
            case .record(let format): record(format)
            case .restart(let operations):
                emitSideJob(SideWork(operations: operations, restarts: true))
            case .stop(let message): stop(message)
            }
        }
        while discovery.standing != .checking || isStopping, let request = heldRequests.popFirst() {
            receive(request, now: now)
        }
        return result
    }

    func send(_ hello: Hello, _ context: SendContext) {
        let request = PeerRequest(header: raft.header(for: .none), body: .hello(hello))
        effects.append(.send(request, to: hello.recipientAddress, .control, context))
    }

    func send(_ body: PeerRequest.Body, to instance: InstanceID, at address: String, _ context: SendContext) {
        let request = PeerRequest(header: raft.header(for: instance), body: body)
        effects.append(.send(request, to: address, .administration, context))
    }
}

extension ReplicaStart {
    var discovery: Discovery.Start {
        var start = Discovery.Start(formation)
        start.formerCluster = formerCluster
        start.inviter = inviter
        start.hasData = hasData
        start.isSuspended = isSuspended
        start.wasRemoved = wasRemoved
        start.mayJoin = mayJoin
        start.conflicts = conflicts
        return start
    }
}

extension ReplicaSettings {
    var discovery: Discovery.Settings {
        var settings = Discovery.Settings()
        settings.join = join
        settings.predecessors = predecessors
        settings.healing = healing
        settings.helloIntervalMilliseconds = helloIntervalMilliseconds
        settings.loneStartMilliseconds = loneStartMilliseconds
        settings.electionMilliseconds = raft.electionTimeoutMaxMilliseconds
        settings.acceptsInvitations = acceptsInvitations
        settings.hasClusterTLS = hasClusterTLS
        return settings
    }
}
