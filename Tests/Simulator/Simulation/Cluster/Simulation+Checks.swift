import Raft
import Replica
import StateMachine

// The checks after every turn of a node.

extension Simulation {
    /// Checks a node that starts: it has applied what its disk knows to be committed.
    func noteStart(of node: SimulatedNode, _ replica: Replica) throws(Violation) {
        node.invariants.restart()
        node.logBase = replica.raft.log.base.index
        node.observedLog.applied = min(replica.stateMachine.lastApplied, clusterLog.lastApplied)
        let index = node.observedLog.applied
        if index > 0 { try checkApplied(index, node, replica) }
        try check(node, replica)
    }

    func check(_ node: SimulatedNode, _ replica: Replica) throws(Violation) {
        if replica.hasSeenDivergedLog { throw Violation("a leader contradicts what \(node.nodeID) has committed") }
        let raft = replica.raft
        guard !settings.hasSeveralClusters else {
            return node.promises.notePersisted(raft, isInstalling: replica.isInstallingSnapshot)
        }
        let lastLog = LogIndex(node.observedLog.terms.count)
        let news = node.observedLog.takeNews(of: raft.log)
        // What recovery applied is not kept in memory: it was seen when it was appended.
        if let added = news.added {
            for index in added { if let entry = raft.log.entry(at: index) { try clusterLog.note(entry) } }
        }
        let committedBefore = node.invariants.commitIndex
        let (isStart, wasLeader) = (node.invariants.isStart, node.invariants.wasLeader)
        try node.invariants.note(
            NodeInvariants.Facts(
                term: raft.currentTerm, vote: raft.hardState.votedFor?.instance, isLeader: raft.isLeader,
                commitIndex: raft.commitIndex, lastApplied: replica.stateMachine.lastApplied, keptLog: news.kept,
                lastLog: lastLog), of: node.nodeID)
        node.promises.notePersisted(raft, isInstalling: replica.isInstallingSnapshot)
        if !isStart { count(news, of: node, replica, wasLeader: wasLeader) }
        if raft.isLeader { try noteLeader(raft) }
        if raft.commitIndex > committedBefore {
            try noteCommitted(after: committedBefore, node, raft, isLeader: raft.isLeader || wasLeader, news)
        }
        try checkState(node, replica)
        try stateCheck?(replica.stateMachine, node.place)
    }

    private func noteLeader(_ raft: Raft) throws(Violation) {
        guard try clusterLog.noteLeader(raft.identity, term: raft.currentTerm) else { return }
        counters.add(.leaderElected)
        try clusterLog.checkCompleteness(of: raft.log, leader: raft.identity, term: raft.currentTerm)
    }

    private func noteCommitted(
        after index: LogIndex, _ node: SimulatedNode, _ raft: Raft, isLeader: Bool, _ news: ObservedLog.News
    ) throws(Violation) {
        let isNews = try clusterLog.noteCommitted(
            index + 1...raft.commitIndex, in: raft.log, term: raft.currentTerm, by: node.nodeID)
        guard isNews, isLeader else { return }
        countPromotions(by: raft)
        // One that came after what was committed in the same turn does not count for it.
        let isNew = raft.configurationIndex > news.kept
        let majority = DurableMajority(
            configurations: isNew
                ? [raft.configuration, raft.committedConfiguration.configuration] : [raft.configuration])
        let position = LogPosition(index: raft.commitIndex, term: raft.log.term(at: raft.commitIndex) ?? 0)
        try majority.check(position, by: node.nodeID) { instance in
            // An acknowledgement may be on its way while the disk forgets what it was for.
            guard let node = nodes.first(where: { $0.instance == instance }) else { return lostDisks[instance] }
            let held = node.durableLog
            return node.forgottenLog.flatMap { $0.end > held.end ? $0 : nil } ?? held
        }
    }

    private func checkState(_ node: SimulatedNode, _ replica: Replica) throws(Violation) {
        let last = replica.stateMachine.lastApplied
        guard last > node.observedLog.applied else { return }
        // What came with a snapshot somebody else has applied, up to its end at least.
        let first = max(node.observedLog.applied + 1, replica.raft.log.base.index)
        for index in first...last where index > 0 { try checkApplied(index, node, replica) }
        node.observedLog.applied = last
        guard settings.hasModel, last == model.lastApplied else { return }
        try compareState(node, replica)
        if model.contents.lastChange >= first {
            try checkArchive(node, replica.stateMachine)
            try checkChunkStore(node, replica)
        }
        if model.conversations.lastChange >= first { try compareConversations(node, replica.stateMachine) }
    }

    private func checkApplied(_ index: LogIndex, _ node: SimulatedNode, _ replica: Replica) throws(Violation) {
        let position = LogPosition(index: index, term: replica.raft.log.term(at: index) ?? 0)
        guard let entry = try clusterLog.noteApplied(position, by: node.nodeID) else { return }
        if let repeated = repeats.note(entry) { counters.add(repeated) }
        guard settings.hasModel else { return try Readability.check(entry) }
        try model.apply(entry)
        if model.contents.lastChange == index { try checkCopies(model.contents.owed) }
    }

    /// Checks that a node's state is the model's.
    func compareState(_ node: SimulatedNode, _ replica: Replica) throws(Violation) {
        // The keys of etcd's clients, of jobs and with a TTL have checks of their own.
        var count = EtcdHistory.keys.count { replica.stateMachine.get($0) != nil }
        for prefix in [EtcdHistory.lockName, QueueLayout.prefix, ExpiringKeyLoad.prefix] {
            count += replica.stateMachine.list(prefix: prefix, limit: .max, maxBytes: .max).entries.count
        }
        for key in model.keys {
            let expected = model.value(of: key)
            if expected != nil { count += 1 }
            guard replica.stateMachine.get(key) == expected else {
                throw Violation(
                    "\(node.nodeID) holds revision \(replica.stateMachine.get(key)?.revision ?? 0) of a key at index \(replica.stateMachine.lastApplied), where \(expected?.revision ?? 0) belongs"
                )
            }
        }
        guard replica.stateMachine.count == count else {
            throw Violation("\(node.nodeID) holds \(replica.stateMachine.count) keys, where \(count) belong")
        }
        try compareTouchedResources(node, replica.stateMachine)
        try compareContents(node, replica.stateMachine.contents)
    }
}

// Session logs and heaps.

extension Simulation {
    /// Checks the session logs and heaps that the last entry named, and the number of all others.
    func compareTouchedResources(_ node: SimulatedNode, _ state: StateMachine) throws(Violation) {
        let model = model.resources
        try compare(node, state, sessions: model.touched.sessions, heaps: model.touched.heaps)
        let sessionCount: Int = model.sessionCount + self.model.conversations.logs.count
        guard state.sessionLogCount == sessionCount, state.taggedHeapCount == model.heapCount else {
            throw Violation(
                "\(node.nodeID) holds \(state.sessionLogCount) session logs and tags of \(state.taggedHeapCount) heaps, where \(sessionCount) and \(model.heapCount) belong"
            )
        }
    }

    /// Checks that a node has the session logs and heaps of the model.
    func compareResources(_ node: SimulatedNode, _ state: StateMachine) throws(Violation) {
        try compare(node, state, sessions: model.resources.sessions, heaps: model.resources.heaps)
        try compareConversations(node, state)
    }

    private func compareConversations(_ node: SimulatedNode, _ state: StateMachine) throws(Violation) {
        guard let difference = model.conversations.difference(from: { resolve($0, in: state) }) else { return }
        throw Violation("at index \(state.lastApplied), \(node.nodeID) holds \(difference)")
    }

    private func compare(
        _ node: SimulatedNode, _ state: StateMachine, sessions: [[UInt8]], heaps: [[UInt8]]
    ) throws(Violation) {
        for session in sessions {
            let expected = model.resources.entries(of: session)
            let found = resolve(.entries(session: session, startAfter: nil, limit: .max, maxBytes: .max), in: state)
            guard found != .entries(expected, next: nil) else { continue }
            throw Violation(
                "\(node.nodeID) holds \(Simulation.describe(found)) in \(String(decoding: session, as: UTF8.self)) at index \(state.lastApplied), where \(Simulation.describe(.entries(expected, next: nil))) belong"
            )
        }
        for heap in heaps {
            let expected = HeapAnswer.tags(model.resources.tags(of: heap))
            guard state.answer(HeapQuery.tags(heap: heap)) == expected else {
                throw Violation(
                    "\(node.nodeID) holds other tags of \(String(decoding: heap, as: UTF8.self)) at index \(state.lastApplied) than belong there"
                )
            }
        }
    }

    private static func describe(_ answer: SessionAnswer) -> String {
        guard case .entries(let entries, _) = answer, let first = entries.first, let last = entries.last else {
            return "no entries"
        }
        return "\(entries.count) entries (\(first.index) to \(last.index))"
    }
}
