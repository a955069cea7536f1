import DataFiles
import ReplicaTypes
public import StateMachine

/// The bytes of a backup that a node serves: a snapshot, and then the packs of its archived entries.
public final class BackupStream {
    public enum Step {
        case bytes([UInt8])
        /// A pack is being read; ``onReady`` follows.
        case wait
        case end
        case failure(reason: String)
    }

    /// Cleared by ``close()``.
    public var onReady: (() -> Void)?
    private let replica: any ReplicaClient
    private let revision: UInt64
    /// `nil` after the snapshot, so that its state is freed.
    private var encoder: SnapshotEncoder?
    /// `nil` unless packs are to be sent, and held against garbage collection.
    private var contents: HeapContents?
    private var lastPack: Chunk.ID?
    private var read: Step?

    /// The owner must call ``close()``.
    public init(_ state: StateMachine, includesPacks: Bool, replica: any ReplicaClient) {
        self.replica = replica
        revision = state.lastApplied
        encoder = SnapshotEncoder(state)
        guard includesPacks, state.contents.packCount > 0 else { return }
        contents = state.contents
        replica.ask(.contents(.pin(revision: revision)), by: .nodeOperator) { _ in }
    }

    public func next() -> Step {
        if let frame = encoder?.next() {
            guard encoder?.isFinished == true else { return .bytes(frame) }
            encoder = nil
            return .bytes(contents == nil ? frame : BackupFraming.Appendix.packs.marker + frame)
        }
        if case .wait = read { return .wait }
        if let step = read.take() { return step }
        guard let pack = contents?.packs(after: lastPack, limit: 1).first?.id else { return .end }
        (lastPack, read) = (pack, .wait)
        replica.ask(.contents(.read(pack)), by: .nodeOperator) { [self] answer in
            if case .bytes(let bytes) = answer {
                read = .bytes(bytes)
            } else {
                read = .failure(reason: "the pack \(pack) of archived entries is unavailable: see raftctl status")
            }
            onReady?()
        }
        return .wait
    }

    public func close() {
        (onReady, encoder) = (nil, nil)
        guard contents.take() != nil else { return }
        replica.ask(.contents(.unpin(revision: revision)), by: .nodeOperator) { _ in }
    }
}
