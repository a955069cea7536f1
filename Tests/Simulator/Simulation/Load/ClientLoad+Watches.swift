import Bytes
import Raft
import Replica
import ReplicaTypes
import StateMachine
import struct StateMachine.Event

// Clients that watch, and the reads of the whole state at the end.

extension ClientLoad {
    private static let watcherCount = 3

    func startWatching() {
        simulation.onTurnEnd.append { [weak self] node in
            guard let self, let replica = node.replica, replica.stateMachine.lastApplied > recorder.until else {
                return
            }
            do throws(Violation) {
                while try recorder.read(replica.stateMachine, limit: 1000) {}
            } catch {
                simulation.fail(error)
            }
        }
        for client in 0..<ClientLoad.watcherCount {
            watchers.append(newWatcher(client))
            scheduleWatch(client)
        }
    }

    private func newWatcher(_ client: Int) -> WatchClient {
        let prefixes = ["key-", "key-1", "key-3"].map { Array($0.utf8) }
        let last = simulation.model.lastApplied
        // From now on, from long ago, or from what is still to come.
        let from = Int.random(in: 0..<3, using: &random)
        let revision = from == 0 ? last + 1 : UInt64.random(in: 1...last + 20, using: &random)
        let prefix = prefixes[Int.random(in: prefixes.indices, using: &random)]
        return WatchClient(client: client, prefix: prefix, from: revision, at: simulation.now)
    }

    private func scheduleWatch(_ client: Int) {
        let time = simulation.now.advanced(byMicroseconds: UInt64.random(in: 5_000...150_000, using: &random))
        simulation.queue.add(.action { [unowned self] _ in watch(client) }, at: time)
    }

    private func watch(_ client: Int) {
        guard isRunning else { return }
        do throws(Violation) {
            try readSome(client)
        } catch {
            simulation.fail(error)
        }
        // Now and then the connection breaks, or the watch has seen enough.
        switch Int.random(in: 0..<200, using: &random) {
        case ..<10: watchers[client].disconnect()
        case 10:
            record(watchers[client])
            watchers[client] = newWatcher(client)
        default: break
        }
        scheduleWatch(client)
    }

    private func readSome(_ client: Int) throws(Violation) {
        guard let node = connectedNode(of: client), let replica = node.replica else { return }
        for _ in 0..<Int.random(in: 1...6, using: &random) {
            let limit = Int.random(in: 1...8, using: &random)
            guard try watchers[client].read(replica.stateMachine, limit: limit) else { return }
        }
    }

    /// The node that a watch is connected to, or a new one if that has died.
    private func connectedNode(of client: Int) -> SimulatedNode? {
        if let (place, boot) = watchers[client].connection {
            let node = simulation.nodes[place]
            if node.isRunning, node.boot == boot { return node }
        }
        let node = simulation.nodes[Int.random(in: simulation.nodes.indices, using: &random)]
        guard node.isRunning else {
            watchers[client].disconnect()
            return nil
        }
        watchers[client].connect(to: node.place, boot: node.boot)
        return node
    }

    private func record(_ watcher: WatchClient) {
        let node = watcher.connection.map { simulation.nodes[$0.node].nodeID } ?? "none"
        history.recordWatch(
            watcher.prefix, from: watcher.from, client: watcher.client, node: node, since: watcher.start,
            at: simulation.now, watcher.events, until: watcher.until)
    }

    /// Lets all watches come to their ends.
    func endWatches() throws(Violation) {
        for client in watchers.indices {
            if let node = simulation.members.first, let replica = node.replica {
                while try watchers[client].read(replica.stateMachine, limit: 100) {}
            }
            record(watchers[client])
        }
        record(recorder)
        watchers = []
    }

    /// Records the state of each member at the end, and the events that led to it.
    func readEverything() throws(Violation) {
        for node in simulation.members {
            guard let state = node.replica?.stateMachine else { continue }
            let body = ClientRequest.Body.read(
                .list(prefix: RandomRequests.prefix, startAfter: nil, limit: 1000, maxBytes: 4 << 20), .stale)
            let place = history.recordRequest(
                body, client: node.place, node: node.nodeID, idempotencyKey: nil, isRepeat: false, at: simulation.now)
            let page = state.list(prefix: RandomRequests.prefix, limit: 1000, maxBytes: 4 << 20)
            try history.recordAnswer(place, with: .page(page), at: simulation.now)
            var watcher = WatchClient(
                client: node.place, prefix: RandomRequests.prefix, from: 1, at: simulation.now)
            watcher.connect(to: node.place, boot: node.boot)
            while try watcher.read(state, limit: 1000) {}
            record(watcher)
            try readResources(of: node, state)
        }
    }

    /// Records reads of all session logs and heaps. They are linearizable: all members have applied everything that was acknowledged.
    private func readResources(of node: SimulatedNode, _ state: StateMachine) throws(Violation) {
        for session in requests.resources.sessions {
            let query = SessionQuery.entries(session: session, startAfter: nil, limit: .max, maxBytes: .max)
            try record(.session(query), .session(simulation.resolve(query, in: state)), at: node)
        }
        for heap in requests.resources.heaps {
            let query = HeapQuery.tags(heap: heap)
            try record(.heap(query), .heap(state.answer(query)), at: node)
        }
    }

    private func record(_ query: Query, _ answer: Answer, at node: SimulatedNode) throws(Violation) {
        let place = history.recordRequest(
            .read(query, .linearizable), client: node.place, node: node.nodeID, idempotencyKey: nil, isRepeat: false,
            at: simulation.now)
        try history.recordAnswer(place, with: answer, at: simulation.now)
    }
}

/// A client that watches: what it has seen, and where it goes on after a node has died. Events come in small pages, so that it may have to
/// go on in the middle of a revision.
struct WatchClient {
    let client: Int
    let prefix: [UInt8]
    let from: UInt64
    let start: Instant
    /// The node whose process it is connected to; `nil` when it has to find another.
    private(set) var connection: (node: Int, boot: UInt64)?
    private(set) var events: [Event] = []
    /// Everything up to here was seen, or does not match.
    private(set) var position: EventPosition

    init(client: Int, prefix: [UInt8], from: UInt64, at start: Instant) {
        self.client = client
        self.prefix = prefix
        self.from = from
        self.start = start
        position = EventPosition(revision: from == 0 ? 0 : from - 1, number: .max)
    }

    /// The revision up to which it has seen everything.
    var until: UInt64 { position.number == .max || position.revision == 0 ? position.revision : position.revision - 1 }

    mutating func connect(to node: Int, boot: UInt64) { connection = (node, boot) }

    mutating func disconnect() { connection = nil }

    /// Takes the next page of what a node knows.
    /// - Returns: whether there was something new.
    mutating func read(_ state: StateMachine, limit: Int) throws(Violation) -> Bool {
        guard position.revision <= state.lastApplied else { return false }
        switch state.events(after: position, prefix: prefix, limit: limit, maxBytes: 64 << 10) {
        case .page(let page, let next):
            let isNew = next > position
            position = max(position, next)
            events += page
            return isNew
        case .belowFloor(let floor):
            if floor <= state.purges.evictedThrough + 1 { return false }
            throw Violation("a watch cannot go on after \(position): changes are kept from revision \(floor) on only")
        }
    }
}
