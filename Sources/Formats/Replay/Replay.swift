import Bytes
public import Raft
public import StateMachine

/// The purpose of a replay.
public protocol ReplayTask: AnyObject {
    /// Applies the entry, and takes what it needs from the states before and after it.
    func apply(_ entry: LogEntry, to state: inout StateMachine) throws(ReplayFailure)
    /// True if it needs no entry after this state.
    func isDone(at state: StateMachine) -> Bool
}

/// Applies a cluster's log to the state of a backup, and compares the result with the hashes that the cluster recorded.
public struct Replay {
    public private(set) var state: StateMachine
    /// The last state that is known to equal the cluster's.
    public private(set) var verified: RestorePoint
    private let memory: MemoryBudget

    public init(from state: StateMachine, within memory: MemoryBudget) {
        verified = RestorePoint(state)
        self.state = state
        self.memory = memory
    }

    /// Applies the entries of a page that the state lacks.
    /// - Precondition: no entry is missing between the state and the page.
    /// - Returns: true if the task is done, and a hash has confirmed its result.
    public mutating func apply(_ page: LogPage, for task: some ReplayTask) throws(ReplayFailure) -> Bool {
        for entry in page.entries where entry.index > state.lastApplied {
            invariant(entry.index == state.lastApplied + 1, "entry \(entry.index) follows \(state.lastApplied)")
            try task.apply(entry, to: &state)
            if let unknown = state.unknownEntry {
                throw ReplayFailure("cannot replay the log of release \(page.head.release): \(unknown)", last: verified)
            }
        }
        try memory.check(stateBytes: UInt64(state.approximateBytes))
        guard page.head.lastApplied == state.lastApplied else { return false }
        guard page.head.hashVersion == StateHash.version, page.head.hash == state.hash else {
            throw ReplayFailure(mismatch(with: page.head), last: verified)
        }
        verified = RestorePoint(state)
        return task.isDone(at: state)
    }

    private func mismatch(with head: LogHead) -> String {
        let remedy: String =
            if head.format > state.diskFormat.rawValue {
                "the backup was saved in disk format \(state.diskFormat.rawValue) and lacks parts of the state: use a newer backup, or one that raftctl backup has made"
            } else if head.release != Version.current {
                "use raftctl \(head.release), the release that served this log"
            } else {
                "the backup may be from before a rollback of the cluster's disks, or from a node whose state differs: use another"
            }
        return "the replayed state at revision \(head.lastApplied) does not have the cluster's hash; \(remedy)"
    }
}

/// The memory that a replay may take, so that it does not displace a node on the same machine.
public struct MemoryBudget: Sendable {
    /// For pages of the log and the process itself.
    private static let fixedBytes: UInt64 = 128 << 20

    private let bytes: UInt64

    public init(bytes: UInt64) { self.bytes = bytes }

    /// The approximate size in memory of the state in a snapshot, in bytes.
    public static func stateBytes(snapshotBytes: UInt64, keyCount: UInt64, sessionCount: UInt64) -> UInt64 {
        snapshotBytes + 112 * keyCount + 256 * sessionCount
    }

    public func admits(stateBytes: UInt64) -> Bool { needed(for: stateBytes) <= bytes }

    public func check(stateBytes: UInt64) throws(ReplayFailure) {
        guard !admits(stateBytes: stateBytes) else { return }
        throw ReplayFailure(
            """
            the replay needs about \(Printable.size(needed(for: stateBytes))) of memory, and \(Printable.size(bytes)) is \
            available: use a machine with more, or raise --max-memory
            """)
    }

    /// A quarter more, for the allocator and for the part of an earlier state that a task keeps.
    private func needed(for stateBytes: UInt64) -> UInt64 { stateBytes + stateBytes / 4 + Self.fixedBytes }
}
