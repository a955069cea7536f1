import Raft
import StateMachine

/// Whatever a node writes, it can read: its commands, their outcomes and its snapshots.
enum Readability {
    static func check(_ entry: LogEntry) throws(Violation) {
        guard entry.kind == .command else { return }
        do {
            // discarded: only a failure counts
            _ = try Command.decode(payload: entry.payload)
        } catch {
            throw Violation("the command at \(entry.position) cannot be read: \(error)")
        }
    }

    static func check(_ outcome: Outcome) throws(Violation) {
        // discarded: an outcome that cannot be read differs too
        guard (try? Outcome.decode(outcome.encode())) != outcome else { return }
        throw Violation("an outcome cannot be read back: \("\(outcome)".prefix(200))")
    }

    /// The decoder also compares the hash of the state with the writer's.
    static func check(snapshot path: String, of node: SimulatedNode) throws(Violation) {
        do {
            // discarded: only a failure counts
            _ = try LoadedSnapshot.read(path, from: node.disk)
        } catch {
            throw Violation("\(node.nodeID) cannot read the snapshot that it has written: \(error)")
        }
    }

    /// Checks the snapshot that a node would write of this state, and that an API could write each of its keys again.
    static func check(_ state: StateMachine) throws(Violation) {
        var encoder = SnapshotEncoder(state)
        var decoder = SnapshotDecoder()
        do {
            while let bytes = encoder.next() { try decoder.add(bytes[...]) }
            // discarded: only a failure counts
            _ = try decoder.finish()
        } catch {
            throw Violation("a snapshot at index \(state.lastApplied) cannot be read: \(error)")
        }
        let longest = state.list(prefix: [], limit: .max, maxBytes: .max).entries.map(\.key.count).max() ?? 0
        guard longest <= Key.maximumEtcdCount || state.diskFormat < .v11 else {
            throw Violation("the state at index \(state.lastApplied) has a key of \(longest) bytes")
        }
    }
}
