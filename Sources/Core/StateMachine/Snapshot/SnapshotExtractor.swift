import Bytes
public import DataFiles
import Raft

/// Reads the keys, session logs and leases of a snapshot one by one, in the memory of one frame. It verifies all
/// checksums, and continues after a corrupt frame.
public struct SnapshotExtractor: Sendable {
    public enum Item: Sendable {
        case key([UInt8], value: [UInt8], revision: UInt64)
        /// Follows the last key.
        case endOfKeys
        /// Its entries follow. Times are in milliseconds.
        case log(
            name: [UInt8], indexes: Range<UInt64>, changedAt: UInt64?, ttl: UInt64?, state: SessionState,
            closure: SessionClosure?)
        /// Unix time in milliseconds.
        case entry(SessionEntry, timestamp: UInt64)
        /// Entries that several logs have, for ``LoggedSessionEntry/all(in:from:)``. Only the first item of a number
        /// has them, and it is reported even if its log is skipped.
        case sharedChunk(number: UInt64, entries: ArraySlice<UInt8>?)
        /// Archived entries. The block is `nil` if its descriptor was in a damaged frame.
        case archived(Range<UInt64>, ArchivedBlock?)
        /// A key that expires with a lease of `ttl` milliseconds, if it has this revision; `nil` for any.
        case leasedKey([UInt8], revision: UInt64?, ttl: UInt64)
        /// Items are missing here.
        case damage(SnapshotFailure)
    }

    /// A larger length is corrupt: no value or entry exceeds 48 MiB.
    private static let maximumFrameSize: Int = 128 << 20

    /// True after the end frame, or after damage that hides the next frame.
    public private(set) var isFinished: Bool = false
    private let includesLog: @Sendable ([UInt8]) -> Bool
    private var pending: [UInt8] = []
    /// The number of bytes before `pending`.
    private var offset: UInt64 = 0
    private var crc: CRC32C = CRC32C()
    private var isDamaged: Bool = false
    private var isAfterKeys: Bool = false
    private var skipsEntries: Bool = true
    /// In milliseconds, by lease ID.
    private var etcdTTLs: [Int64: UInt64] = [:]
    private var sharedBlocks: [ArchivedBlock.ID: ArchivedBlock] = [:]

    private let readsEntries: Bool
    private var appendix: BackupFraming.Appendix?
    private let readsHeaps: Bool
    /// With `readsHeaps`, those that were read so far.
    public private(set) var contents: HeapContents = HeapContents()
    public private(set) var heapTags: [(heap: [UInt8], tags: [HeapTag])] = []

    /// - Parameters:
    ///   - readsEntries: false for a scan that skips resident entries, and finds the ``chunkOffsets`` instead.
    ///   - readsHeaps: true to keep the tags of heaps, and their lists of chunks.
    ///   - includesLog: false for the logs whose entries are skipped.
    public init(readsEntries: Bool = true, readsHeaps: Bool = false, includesLog: @escaping @Sendable ([UInt8]) -> Bool)
    {
        self.readsHeaps = readsHeaps
        self.readsEntries = readsEntries
        self.includesLog = includesLog
    }

    /// After the end, the positions of the chunks that follow in a backup file.
    public var chunkOffsets: [Chunk.ID: UInt64] {
        var (offsets, next): ([Chunk.ID: UInt64], UInt64) = ([:], offset)
        for chunk in appendix?.chunks(of: contents) ?? [] {
            offsets[chunk.id] = next
            next += UInt64(chunk.size)
        }
        return offsets
    }

    /// - Parameter bytes: the next piece; `nil` at the end of the input.
    /// - Throws: if the input is not a snapshot of a known version.
    public mutating func add(_ bytes: [UInt8]?) throws(SnapshotFailure) -> [Item] {
        pending += bytes ?? []
        if offset == 0 {
            guard pending.count >= SnapshotFormat.prologueSize || bytes == nil else { return [] }
            let prologue = Array(pending.prefix(SnapshotFormat.prologueSize))
            try SnapshotFormat.checkPrologue(prologue[...])
            crc.update(prologue)
            consume(prologue.count)
        }
        guard bytes != nil else { return [stop("the snapshot is truncated")] }
        var items: [Item] = []
        while !isFinished, let size = SnapshotFormat.frameSize(at: pending[...]) {
            guard size > SnapshotFormat.frameHeaderSize, size <= Self.maximumFrameSize else {
                return items + [stop("the length of a frame is corrupt")]
            }
            guard size <= pending.count else { break }
            do {
                try read(pending[..<size], into: &items)
            } catch {
                items.append(.damage(SnapshotFailure(offset: offset, reason: error.description)))
                isDamaged = true
                skipsEntries = true
            }
            consume(size)
        }
        return items
    }

    private mutating func consume(_ count: Int) {
        pending.removeSubrange(..<count)
        offset += UInt64(count)
    }

    private mutating func stop(_ reason: String) -> Item {
        isFinished = true
        return .damage(SnapshotFailure(offset: offset, reason: reason))
    }

    private mutating func read(_ frame: ArraySlice<UInt8>, into items: inout [Item]) throws(ByteReader.Failure) {
        if let marked = BackupFraming.Appendix(marker: frame) { return appendix = marked }
        var reader = try SnapshotFormat.open(frame)
        let kind = try reader.readUInt8()
        if kind > StateMachine.Part.keys.rawValue, !isAfterKeys {
            isAfterKeys = true
            items.append(.endOfKeys)
        }
        if kind == SnapshotFormat.end {
            isFinished = true
            try reader.skip(8)
            guard try reader.readUInt32() == crc.value || isDamaged else { throw .malformed("frames are missing") }
            return
        }
        crc.update(frame)
        while !reader.isAtEnd {
            switch StateMachine.Part(rawValue: kind) {
            case .keys where readsEntries:
                let key = try reader.readStoredKey()
                let revision = try reader.readVarint()
                let value = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
                items.append(.key(key, value: value, revision: revision))
            case .sessionLogs: if let item = try readSessionItem(&reader) { items.append(item) }
            case .heapTags where readsHeaps: heapTags.append((try reader.readName(), try reader.readTags()))
            case .heapContents where !readsEntries || readsHeaps: try contents.restore(from: &reader, end: .max)
            case .leases:
                let (name, lease) = try Leases.readItem(from: &reader)
                if let id = EtcdLease.id(name) { etcdTTLs[id] = lease.milliseconds }
                items += lease.keys.map { .leasedKey($0.key, revision: $0.revision, ttl: lease.milliseconds) }
            case .keyLives:
                let key = try reader.readStoredKey()
                guard let ttl = etcdTTLs[try KeyLife.read(from: &reader).lease] else { continue }
                items.append(.leasedKey(key, revision: nil, ttl: ttl))
            case nil where kind != SnapshotFormat.head:
                throw .unknown("unknown frame kind \(kind): upgrade this binary")
            default: return
            }
        }
    }

    private mutating func readSessionItem(_ reader: inout ByteReader) throws(ByteReader.Failure) -> Item? {
        switch try SessionLogs.Item(reading: &reader, end: .max, isStage: false) {
        case .log(let name, let log, let next):
            skipsEntries = !includesLog(name)
            let header = log.header
            return .log(
                name: name, indexes: log.first..<next, changedAt: header.isImplied ? nil : header.changedAt,
                ttl: header.ttl == 0 ? nil : header.ttl, state: header.state, closure: header.status.closure)
        case .entry(let encoded):
            guard readsEntries, !skipsEntries else { return nil }
            let logged = try LoggedSessionEntry(index: 0, encoded)
            return .entry(logged.entry, timestamp: logged.timestamp)
        case .sharedChunk(let number, let entries):
            return skipsEntries && entries == nil ? nil : .sharedChunk(number: number, entries: entries)
        case .block(let indexes, let block, let isShared):
            if isShared { sharedBlocks[block.id] = block }
            return skipsEntries ? nil : .archived(indexes, block)
        case .blockReference(let indexes, let id): return skipsEntries ? nil : .archived(indexes, sharedBlocks[id])
        }
    }
}
