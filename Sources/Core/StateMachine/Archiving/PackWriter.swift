import Bytes
import DataFiles

/// Lays out blocks in packs. A pack begins with `RAFTDPAK`, the revision (u64) from which it was built and its number
/// in the batch (u32), so no two packs have the same digest.
struct PackWriter {
    static let headerSize: Int = 20

    private struct Placed {
        let id: ArchivedBlock.ID
        let checksum: UInt32
        var extents: [(pack: Int, range: Range<Int>)] = []
    }

    private let revision: UInt64
    private let packBytes: Int
    private var packs: [[UInt8]] = []
    /// The free bytes in the last pack.
    private var space: Int = 0
    private var placed: [Placed] = []
    private var ids: Set<ArchivedBlock.ID> = []
    private(set) var byteCount: Int = 0

    init(revision: UInt64, packBytes: Int) {
        self.revision = revision
        self.packBytes = packBytes
    }

    mutating func endPack() { space = 0 }

    /// A block that is larger than a pack gets several of its own.
    mutating func add(_ bytes: [UInt8], as id: ArchivedBlock.ID) {
        guard ids.insert(id).inserted else { return }
        if bytes.count > space { endPack() }
        var block = Placed(id: id, checksum: CRC32C.checksum(bytes))
        var rest = bytes[...]
        while !rest.isEmpty {
            if space == 0 { beginPack() }
            let (last, part) = (packs.count - 1, rest.prefix(space))
            block.extents.append((last, packs[last].count..<packs[last].count + part.count))
            packs[last] += part
            space -= part.count
            rest = rest.dropFirst(part.count)
        }
        if block.extents.count > 1 { endPack() }
        placed.append(block)
        byteCount += bytes.count
    }

    private mutating func beginPack() {
        var header = ByteWriter()
        header.append(utf8: "RAFTDPAK")
        header.append(revision)
        header.append(UInt32(packs.count))
        packs.append(header.bytes)
        space = packBytes - Self.headerSize
    }

    /// Reads each block back as a reader would, and describes what it has read. So apply rejects a wrong copy.
    func finish(
        digest: ([UInt8]) -> ContentDigest, isCorrect: (ArchivedBlock.ID, LoadedBlock) -> Bool
    ) -> ArchiveBatch {
        var command = ArchiveCommand()
        command.packs = packs.map { Chunk(id: digest($0), size: $0.count) }
        let files = Dictionary(zip(command.packs.map(\.id), packs)) { first, _ in first }
        for block in placed {
            let extents = block.extents.map { ArchivedBlock.Extent(pack: command.packs[$0.pack].id, range: $0.range) }
            let copy = LoadedBlock(extents, checksum: block.checksum) { extent in
                files[extent.pack].map { Array($0[extent.range]) }
            }
            guard let copy, isCorrect(block.id, copy) else {
                invariantFailure("a new pack differs from its entries: test the memory of this machine")
            }
            var hash = StateHash.zero
            let entries: [ArchivedBlock.Entry] = zip(copy.indexes, copy.entries).map { index, encoded in
                guard !encoded.isEmpty else { return .erased }
                hash += .sessionEntry(encoded, index: index)
                let head = SessionSummary.Latest(ofEncoded: encoded)
                return .init(byteCount: encoded.count, timestamp: head.timestamp, outputHeap: head.outputHeap)
            }
            command.blocks.append(
                ArchivedBlock(
                    id: block.id, indexes: copy.indexes, hash: hash, checksum: block.checksum, extents: extents,
                    outline: ArchivedBlock.outline(of: entries)))
        }
        return ArchiveBatch(command: command, packs: packs)
    }
}
