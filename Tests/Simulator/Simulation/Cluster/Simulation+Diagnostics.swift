import API
import Bytes
import Diagnostics
import Raft
import Replica

// Renders what operators read, so that every state of a run passes through that code.

extension Simulation {
    /// The longest time between two renderings for a node that logs nothing.
    private static let diagnosticsMilliseconds: UInt64 = 500

    /// Renders the node's log lines, status, readiness, report and view of the cluster's health.
    func checkDiagnostics(of node: SimulatedNode, _ replica: Replica, after effects: [Effect]) {
        checkCopies(promisedBy: node, replica)
        var events: [NodeEvent] = []
        for case .report(let report) in effects {
            events.append(NodeEvent(time: node.clock.wall(now), level: report.level, message: report.message))
        }
        guard !events.isEmpty || now >= node.nextDiagnostics else { return }
        node.nextDiagnostics = now.advanced(byMilliseconds: Simulation.diagnosticsMilliseconds)
        checkRemovedDisks(of: replica)
        let state = state(of: node, replica, events: events)
        let answers = state.status.peers.map { peer -> [UInt8]? in
            guard let other = machine(at: peer.address), other.isRunning, !other.isPaused,
                !network.isCut(from: other.place, to: node.place)
            else { return nil }
            return other.lastReport
        }
        let documents = NodeDocuments(state, reportsOfPeers: answers)
        node.lastReport = documents.report
        do {
            for document in [documents.status, documents.report] { _ = try JSONParser.parse(document) }
            checkHealth(try JSONParser.parse(documents.cluster).object ?? JSONObject(), state, of: node, replica)
        } catch {
            fail(Violation("\(node.nodeID) renders invalid JSON: \(error)"))
        }
        let readiness = String(decoding: documents.readiness, as: UTF8.self).split(separator: "\n").map(String.init)
        for text in readiness + events.map(\.message) + state.figures.troubles.map(\.message) where text.hasGap {
            fail(Violation("\(node.nodeID) gives an empty reason: \(Printable.text(text))"))
        }
    }

    /// Checks what the node's log lines, its status and its `/v1/cluster` promise.
    private func checkHealth(_ cluster: JSONObject, _ state: NodeState, of node: SimulatedNode, _ replica: Replica) {
        let status: ReplicaStatus = state.status
        let promised: Int = max(status.faultTolerance, Int(cluster["fault_tolerance"]?.uint64 ?? 0))
        checkSettledPromise(promised, of: node, replica)
        let problems: [String] = cluster["troubles"]?.array?.compactMap { $0.object?["message"]?.string } ?? []
        do throws(Violation) {
            try HealthMessages(problems, about: status.configuration).check()
            try HealthMessages(state.figures.events.map(\.message), about: status.configuration)
                .check(unreachable: status.peers.filter { $0.isSilent == true }.map(\.name))
        } catch {
            fail(error)
        }
    }

    func state(of node: SimulatedNode, _ replica: Replica, events: [NodeEvent] = []) -> NodeState {
        let now = node.clock.local(now)
        var figures = NodeFigures()
        figures.troubles = replica.troubles + [replica.contentsTrouble(now: now)].compactMap(\.self)
        figures.events = events
        return NodeState(
            status: replica.status(now: now), clientAddress: "\(node.nodeID):8000", isStopping: replica.isStopping,
            diskTrouble: replica.storageTrouble, compactionTrouble: replica.snapshotTrouble,
            comparison: replica.comparisonStatus, figures: figures)
    }
}

extension String {
    /// True if it is empty, or a colon is followed by no explanation.
    fileprivate var hasGap: Bool {
        isEmpty || hasSuffix(": ")
            || zip(utf8, utf8.dropFirst()).contains { $0 == UInt8(ascii: " ") && $1 == UInt8(ascii: ".") }
    }
}
