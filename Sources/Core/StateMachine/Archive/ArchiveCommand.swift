import Bytes
public import DataFiles
import Raft

/// Adds packs, and moves entries into them from memory or from other packs. Clients see no change.
public struct ArchiveCommand: Sendable, Equatable {
    /// Replaces the first resident chunks of a log by blocks.
    struct Move: Sendable, Equatable {
        /// From disk format 9 on also the key of a stage.
        let session: [UInt8]
        /// Within an epoch an index has one content.
        let epoch: UInt64
        var blocks: [ArchivedBlock.ID] = []
    }

    /// Replaces the spans of a run by one block. It needs disk format 9.
    struct Merge: Sendable, Equatable {
        let run: SpanRun
        let block: ArchivedBlock.ID
    }

    public internal(set) var packs: [Chunk] = []
    /// The contents of `packs`.
    var blocks: [ArchivedBlock] = []
    var moves: [Move] = []
    var merges: [Merge] = []
    /// Older packs, each of which is removed if it has no block afterwards.
    public internal(set) var released: [Chunk.ID] = []

    public var sessionCount: Int { moves.count + merges.count }
    public var isEmpty: Bool { packs.isEmpty && moves.isEmpty && released.isEmpty }

    var needsFormat9: Bool { !merges.isEmpty || moves.contains { StageKey.isKey($0.session) } }

    /// The approximate size in memory.
    var byteCount: Int {
        blocks.reduce(32 * released.count) { $0 + 96 + $1.outline.count }
            + moves.reduce(0) { $0 + $1.session.count + 16 * $1.blocks.count }
            + merges.reduce(0) { $0 + $1.run.session.count + 32 * $1.run.parts.count }
    }
}

// The bytes of the command are four lists, each after its count: packs (digest 32, size as a varint); descriptors, as in
// ArchivedBlock.swift; moves (name with its length, epoch u64, count, ids of 16); digests of released packs.
// A command that needs disk format 9 has a fifth: merges (the run as in SpanRun.swift, id 16).
extension ArchiveCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        Counted(packs).encode(into: &writer)
        Counted(blocks).encode(into: &writer)
        writer.appendVarint(UInt64(moves.count))
        for move in moves {
            writer.appendLengthPrefixed(move.session)
            writer.append(move.epoch)
            Counted(move.blocks).encode(into: &writer)
        }
        Counted(released).encode(into: &writer)
        guard needsFormat9 else { return }
        writer.appendVarint(UInt64(merges.count))
        for merge in merges {
            merge.run.encode(into: &writer)
            merge.block.encode(into: &writer)
        }
    }

    init(reading reader: inout ByteReader, isFormat9: Bool) throws(ByteReader.Failure) {
        packs = try reader.readList(minimumSize: 33, Chunk.init(reading:))
        blocks = try reader.readList(minimumSize: 64) { reader throws(ByteReader.Failure) in
            try ArchivedBlock(reading: &reader)
        }
        moves = try reader.readList(minimumSize: 11) { reader throws(ByteReader.Failure) in
            Move(
                session: try isFormat9 ? StageKey.readNameOrKey(from: &reader) : reader.readName(),
                epoch: try reader.readUInt64(),
                blocks: try reader.readList(minimumSize: 16, ArchivedBlock.ID.init(reading:)))
        }
        released = try reader.readList(minimumSize: 32, Chunk.ID.init(reading:))
        if isFormat9 {
            merges = try reader.readList(minimumSize: 37) { reader throws(ByteReader.Failure) in
                Merge(run: try SpanRun(reading: &reader), block: try ArchivedBlock.ID(reading: &reader))
            }
        }
        guard needsFormat9 == isFormat9 else { throw .malformed("an archive command has the wrong kind") }
        let sizes = Dictionary(packs.map { ($0.id, $0.size) }, uniquingKeysWith: min)
        guard blocks.flatMap(\.extents).allSatisfy({ $0.range.upperBound <= sizes[$0.pack] ?? 0 }) else {
            throw .malformed("an archived block lies outside the new packs")
        }
    }
}
