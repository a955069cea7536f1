import API
import Diagnostics
import Etcd
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine

// The services Cluster, Maintenance and Health.
extension EtcdServer {
    // MARK: Members

    func listMembers(_ request: MemberListRequest, _ call: EtcdCall) {
        request.linearizable ? readBarrier(for: call) { self.tellMembers(call) } : tellMembers(call)
    }

    /// A caller without a token is told only where clients are served.
    private func tellMembers(_ call: EtcdCall, without id: UInt64? = nil) {
        let scheme = knows(call.credentials) ? settings.peerScheme : nil
        let state: NodeState = node
        let published: PublishedSettings = replica.stateMachine.settings
        let members: [EtcdMember] = state.etcdMembers(peerScheme: scheme) { member in
            member.nodeID == state.status.nodeID
                ? settings.clientURLs : member.instance.flatMap { published[$0] }?.clientURLs ?? []
        }
        call.reply(MemberListResponse.with { $0.members = members.filter { $0.id != id } })
    }

    func removeMember(_ request: MemberRequest, _ call: EtcdCall) throws(EtcdError) {
        guard let member = node.member(withEtcdID: request.id) else { throw .memberNotFound }
        administer(.leave(nodeID: member.name, member: member.number), call) {
            self.tellMembers(call, without: request.id)
        }
    }

    func promoteMember(_ request: MemberRequest, _: EtcdCall) throws(EtcdError) {
        guard let member = node.member(withEtcdID: request.id) else { throw .memberNotFound }
        guard member.isLearner else { throw .notLearner }
        throw EtcdError(
            .failedPrecondition,
            "raftd promotes a learner automatically once it has caught up, unless it joined as a permanent learner")
    }

    func moveLeader(_ request: MoveLeaderRequest, _ call: EtcdCall) throws(EtcdError) {
        guard node.status.role == .leader else { throw .notLeader }
        guard let member = node.member(withEtcdID: request.targetID), !member.isLearner else { throw .badTransferee }
        administer(.transfer(to: member.name), call) { call.reply(HeaderResponse()) }
    }

    private func administer(_ change: AdminRequest, _ call: EtcdCall, then step: @escaping () -> Void) {
        guard let channel = call.channel else { return }
        call.onEnd = replica.administer(change, by: call.caller.auditName, on: channel) {
            if case .refused(let refusal) = $0 { call.finish(EtcdError(refusal)) } else { step() }
        }
    }

    // MARK: This node

    func status(_: EmptyRequest, _ call: EtcdCall) { call.reply(node.etcdStatus) }

    /// There is nothing to do: the state is in memory, and the log is compacted by snapshots.
    func defragment(_: EmptyRequest, _ call: EtcdCall) { call.reply(HeaderResponse()) }

    func hash(_ request: HashKVRequest, _ call: EtcdCall) throws(EtcdError) {
        let keyspace = replica.stateMachine.keyspace
        let hash = try keyspace.hash(at: request.revision)
        call.reply(
            HashResponse.with {
                ($0.hash, $0.compactRevision) = (hash, keyspace.compacted > 0 ? keyspace.compacted : -1)
            })
    }

    func alarm(_ request: AlarmRequest, _ call: EtcdCall) {
        guard request.action == .get else {
            return write(.alarm(request), for: call) { result in
                call.reply(AlarmResponse.with { $0.alarms = result.alarms })
            }
        }
        // A node whose state is wrong reads nothing, and must tell that all the more.
        replica.readBarrier { [self] _ in
            let alarms = replica.stateMachine.etcdAlarms + node.etcdAlarms
            call.reply(
                AlarmResponse.with { $0.alarms = alarms.filter { request.alarm == .none || $0.alarm == request.alarm } }
            )
        }
    }

    func health(_ request: HealthCheckRequest, _ call: EtcdCall) {
        guard !request.service.isEmpty else { return tellHealth(call, unless: .unknown) }
        guard call.method.shape == .stream else { return call.finish(EtcdError(.notFound, "unknown service")) }
        call.send(encoded: call.encoding.encode(HealthCheckResponse.with { $0.status = .serviceUnknown }))
    }

    private func tellHealth(_ call: EtcdCall, unless told: HealthCheckResponse.Status) {
        let response = HealthCheckResponse.with {
            $0.status = standing.hasLeader && standing.mayRecover ? .serving : .notServing
        }
        if response.status != told { call.send(encoded: call.encoding.encode(response)) }
        guard call.method.shape == .stream else { return call.finish() }
        later(call) { self.tellHealth(call, unless: response.status) }
    }

    // MARK: Snapshots

    /// raftd's own backup, padded to a multiple of 512 bytes and followed by its SHA-256: `etcdctl snapshot save` checks that.
    func snapshot(_: EmptyRequest, _ call: EtcdCall) {
        track(call, as: .backup)
        guard call.isOpen else { return }
        ask(.read(.snapshot, .linearizable), for: call, by: call.caller) { [environment, replica] answer in
            guard case .snapshot(let state) = answer, call.isOpen else { return }
            let backup = BackupStream(state, includesPacks: true, replica: replica)
            var size = 0
            let (hasher, revision) = (environment.makeSHA256(), state.etcdRevision)
            let send = { (blob: [UInt8]) in
                hasher.add(blob)
                size += blob.count
                // The size is not known beforehand; clients look only whether something remains.
                call.send(SnapshotResponse.with { ($0.blob, $0.remainingBytes) = (blob, 1) }, revision: revision)
            }
            call.onWritable = {
                while call.isWritable {
                    switch backup.next() {
                    case .bytes(let bytes): send(bytes)
                    case .wait: return
                    case .failure(let reason): return call.finish(EtcdError(.unavailable, reason))
                    case .end:
                        send(Array(repeating: 0, count: -size & 511))
                        call.reply(SnapshotResponse.with { $0.blob = hasher.finish() }, revision: revision)
                    }
                }
            }
            backup.onReady = call.onWritable
            call.onEnd = backup.close
            call.becameWritable()
        }
    }
}
