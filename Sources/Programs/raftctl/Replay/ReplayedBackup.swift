import Backups
import Console
import DataFiles
import Replay
import StateMachine

/// The state of one moment, replayed from a backup.
struct ReplayedBackup: RestoreSource {
    let state: StateMachine
    let id: BackupID?
    let suppliesContents: Bool = true
    private let source: ReplaySource
    private let reader: LogReader

    init(at goal: ReplayGoal, from source: ReplaySource) throws {
        // Before the log is read: the cluster then has every write that was acknowledged by this time.
        let now: UInt64 = Moment.unixMilliseconds
        guard var start = try source.start(before: goal, until: goal) else {
            throw ToolFailure("cannot replay to \(goal): \(source.lackOfBackups)")
        }
        if case .revision(let revision) = goal,
            source.inventory?.log.runs.count(where: { $0.first...$0.end.revision ~= revision }) ?? 0 > 1
        {
            Console.complain(
                "revision \(revision) was shipped twice, as after a rollback of all disks. The newer one is used: for the other, give --at or --backup"
            )
        }
        let result: (StateMachine, Bool)
        do {
            result = try start.reader.state(at: goal, from: &start.replay, now: now)
        } catch let failure as ReplayFailure {
            try source.checkIsKept(start.backup)
            throw failure
        }
        let isVerified: Bool = result.1
        state = result.0
        id = start.backup
        self.source = source
        reader = start.reader
        StandardIO.endProgress()
        if goal == .latest { try checkIsLatest() }
        Console.complain("replayed the log to \(point)\(isVerified ? "" : "; no later state hash confirms the result")")
    }

    var point: RestorePoint { RestorePoint(state) }

    /// Fails if the repository shows that the cluster has had later writes.
    private func checkIsLatest() throws {
        guard let id else { return }
        if let newest = source.backups.last?.id, newest != id, newest.revision > point.revision {
            throw ReplayFailure("backup \(newest.short) is damaged, and the log does not lead to it", last: point)
        }
        guard let shipped = source.inventory?.lastShipped(after: id) else { return }
        guard shipped.revision <= point.revision else {
            throw ReplayFailure(
                "the log was shipped through \(shipped), but this repository lacks its end", last: point)
        }
        if point.revision == id.revision {
            Console.complain("this repository has no log after backup \(id.short), so it has no later writes")
        }
    }

    func copyContents(_ body: (Chunk, [UInt8]) throws -> Void) throws -> [String] {
        try copy(Set(SnapshotOutline(state).chunks()), body)
    }

    /// Like ``copyContents(_:)``, for some of the chunks.
    func copy(_ chunks: Set<Chunk>, _ body: (Chunk, [UInt8]) throws -> Void) throws -> [String] {
        let damage: [String] = try source.copy(chunks, readBy: reader, body)
        if !damage.isEmpty { try source.checkIsKept(id) }
        return damage
    }
}

/// The snapshot of a state, encoded while it is read.
final class StateSource: ByteSource {
    private let state: StateMachine
    private var encoder: SnapshotEncoder

    init(_ state: StateMachine) {
        self.state = state
        encoder = SnapshotEncoder(state)
    }

    func next() -> [UInt8]? { encoder.next() }
    func rewind() { encoder = SnapshotEncoder(state) }
}
