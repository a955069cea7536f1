import API
import Bytes
import Etcd
import EtcdAPI
import HTTP
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// Clients that contend for one lock through `Lock` and `Campaign`. They cancel calls, retry them at other nodes while
/// the first may still run, and repeat them as holders.
///
/// Two invariants are checked: two leases never hold the lock at once, and a holder keeps its key until it unlocks or
/// its lease expires.
final class LockLoad {
    /// One lease of a client, from its grant to its revocation.
    private final class Tenure {
        let lease: Int64
        /// The lease lasts at least until then.
        let validUntil: Instant
        /// The lock key, and a revision at which it held the lock; `nil` before the win and from the unlock on.
        var held: (key: [UInt8], revision: Int64)?
        var isOver = false

        init(lease: Int64, validUntil: Instant) {
            self.lease = lease
            self.validUntil = validUntil
        }
    }

    private final class Channel: EtcdChannel {
        let encoding = Encoding.protobuf
        let isMultiplexed = true
        let isWritable = true
        let hasClientLeft = false
        private let receive: ([UInt8]) -> Void

        init(_ receive: @escaping ([UInt8]) -> Void) { self.receive = receive }

        func send(_ message: [UInt8]) { receive(message) }

        func finish(_: EtcdError?) {}
    }

    private static let clients = 3
    /// See ``LeaseLoad`` for the limit that fast clocks set.
    private static let leaseSeconds: Int64 = 4

    private unowned let simulation: Simulation
    private var random: SeededRandom
    private var servers: [SimulatedEtcdServer?]
    private var tenures = [Tenure?](repeating: nil, count: clients)
    /// Above the ids of ``EtcdLoad``.
    private var lastLease: Int64 = 1 << 32
    private var isRunning = false

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
        servers = simulation.nodes.map { _ in nil }
        simulation.onTurnEnd.append { [weak self] in self?.turnEnded(at: $0) }
    }

    /// Begins at some moment in the first half, so that revisions are not counted before.
    func start(within milliseconds: UInt64) {
        isRunning = true
        let delay = UInt64.random(in: 1...1 + milliseconds / 2, using: &random)
        for client in tenures.indices { after(delay...delay + 100) { $0.grant(client) } }
    }

    func stop() { isRunning = false }

    // MARK: One client

    private func grant(_ client: Int) {
        lastLease += 1
        let validUntil = simulation.now.advanced(byMilliseconds: UInt64(LockLoad.leaseSeconds) * 1000)
        let tenure = Tenure(lease: lastLease, validUntil: validUntil)
        tenures[client] = tenure
        var request = LeaseGrantRequest()
        request.id = tenure.lease
        request.ttl = LockLoad.leaseSeconds
        write(.grant(request)) { [self] in act(client, tenure) }
    }

    private func act(_ client: Int, _ tenure: Tenure) {
        guard simulation.now < tenure.validUntil, tenure.held == nil || random.chance(75) else {
            return finish(client, tenure)
        }
        contend(tenure)
        after(5...200) { $0.act(client, tenure) }
    }

    private func finish(_ client: Int, _ tenure: Tenure) {
        tenure.isOver = true
        let revoke = { [self] in
            write(.revoke(.with { $0.id = tenure.lease })) { [self] in after(20...400) { $0.grant(client) } }
        }
        guard let key = tenure.held.take()?.key, random.chance(50) else { return revoke() }
        write(.operation(.deleteRange(.with { $0.key = key })), then: revoke)
    }

    /// Makes one call at any node, and cancels it after a random time.
    private func contend(_ tenure: Tenure) {
        guard let host = server(at: random.pick(simulation.nodes)) else { return }
        let isCampaign = random.chance(50)
        var request = CampaignRequest()
        request.name = EtcdHistory.lockName
        request.lease = tenure.lease
        if isCampaign { request.value = [random.pick([1, 2])] }
        let method = isCampaign ? "/v3electionpb.Election/Campaign" : "/v3lockpb.Lock/Lock"
        let patience = UInt64.random(in: random.pick([0...3, 0...50, 50...1000]), using: &random)
        host.run { [self] in
            let channel = Channel { [self] in won(tenure, $0, isCampaign: isCampaign) }
            let call = EtcdCall(
                .named(Array(method.utf8)), on: channel, of: host.server,
                TokenVerifier.Credentials(authorization: .none, commonName: nil), requiresLeader: false)
            host.server.begin(call)
            call.receive(Encoding.protobuf.encode(request)[...])
            host.run(afterMilliseconds: patience) { [self] in
                if call.isOpen { simulation.counters.add(.lockCallCancelled) }
                call.close()
            }
        }
    }

    // MARK: Invariants

    private func won(_ tenure: Tenure, _ message: [UInt8], isCampaign: Bool) {
        guard !tenure.isOver, simulation.now < tenure.validUntil, tenure.held == nil else { return }
        do {
            if isCampaign {
                let response: CampaignResponse = try Encoding.protobuf.decode(message[...])
                tenure.held = (response.leader?.key ?? [], response.header?.revision ?? 0)
            } else {
                let response: LockResponse = try Encoding.protobuf.decode(message[...])
                tenure.held = (response.key, response.header?.revision ?? 0)
            }
        } catch {
            return simulation.fail(Violation("the response to a lock cannot be read: \(error)"))
        }
        simulation.counters.add(.lockAcquired)
        if holders.count > 1 { simulation.fail(Violation("the leases \(holders.map(\.lease)) hold one lock at once")) }
    }

    private var holders: [Tenure] {
        tenures.compactMap(\.self).filter { $0.held != nil && simulation.now < $0.validUntil }
    }

    private func turnEnded(at node: SimulatedNode) {
        if let host = servers[node.place], host.isRunning { host.applied() }
        for holder in holders {
            guard let (key, revision) = holder.held, let replica = node.replica,
                replica.stateMachine.etcdRevision >= revision, replica.stateMachine.countsEtcdRevisions,
                replica.stateMachine.get(key) == nil
            else { continue }
            simulation.fail(Violation("lease \(holder.lease) has lost its lock at \(node.nodeID) without unlocking"))
        }
    }

    // MARK: Requests

    private func server(at node: SimulatedNode) -> SimulatedEtcdServer? {
        guard node.isRunning else { return nil }
        if servers[node.place]?.isRunning != true {
            servers[node.place] = SimulatedEtcdServer(on: node, in: simulation)
        }
        return servers[node.place]
    }

    /// Continues whatever the outcome is: without a lease the calls fail, and a lease that is left expires.
    private func write(_ command: EtcdCommand, then next: @escaping () -> Void) {
        simulation.ask(.write(.etcd(command)), at: random.pick(simulation.nodes).place) { [weak self] _ in
            self?.after(1...5) { _ in next() }
        }
    }

    private func after(_ milliseconds: ClosedRange<UInt64>, _ action: @escaping (LockLoad) -> Void) {
        simulation.after(milliseconds: UInt64.random(in: milliseconds, using: &random)) { [weak self] _ in
            if let self, isRunning { action(self) }
        }
    }
}
