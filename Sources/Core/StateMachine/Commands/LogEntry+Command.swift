import Bytes
import DataFiles
public import Raft

extension LogEntry {
    /// `nil` if it has none that this release can decode.
    public var command: Command? {
        // discarded: applying the entry reports the reason
        kind == .command ? try? Command.decode(payload: payload) : nil
    }

    /// The leader's Unix time in milliseconds; `nil` unless it is a command.
    public var timestamp: UInt64? {
        guard kind == .command else { return nil }
        var reader = ByteReader(payload)
        // discarded: applying the entry reports the reason
        return (try? LeaderTime(reading: &reader))?.milliseconds
    }

    /// Distinguishes the entries at one index of two histories that have diverged.
    public var checksum: UInt32 { CRC32C.checksum(payload) ^ UInt32(truncatingIfNeeded: term) }

    /// The chunks that its command uploads. A composed heap only has chunks that the state already had.
    var chunks: [Chunk] {
        guard kind == .command, let operationKind = Command.operationKind(payload: payload),
            Operation.kindsWithContents.contains(operationKind)
        else { return [] }
        return switch command?.operation.contentsCommand {
        case .put(_, let manifest, _, _): manifest.chunks
        case .archive(let batch, _): batch.packs
        case .compose, .delete, .sweep, nil: []
        }
    }
}
