import Bytes

/// Reads the bytes of a ``SnapshotEncoder``, in pieces of any size, and verifies all of them.
///
/// Memory: the state, and a frame.
public struct SnapshotDecoder: Sendable {
    private var loader: StateLoader
    private var hasHead = false
    /// The whole state, once the end was read.
    private var state: StateMachine?
    /// Not looked at yet: less than a frame.
    private var pending: [UInt8] = []
    /// The number of bytes before `pending`.
    private var offset: UInt64 = 0
    private var hasPrologue = false
    /// Of all before `pending`.
    private var crc = CRC32C()

    /// The chunks that follow the snapshot, once their marker was read.
    public private(set) var appendix: BackupFraming.Appendix?
    /// The end frame does not count the marker.
    private var markerSize: UInt64 { UInt64(appendix?.marker.count ?? 0) }
    fileprivate var keyCount: Int = 0
    fileprivate var sessionCount: Int = 0
    /// The number of bytes after which only the outline is kept.
    fileprivate var outlineThreshold: UInt64 = .max

    /// True for a backup file. It may end as a snapshot of etcd's API does (zeros up to a multiple of 512, and 32 more
    /// bytes), or be followed by the contents of heaps.
    public var isBackup: Bool = false

    public init() { self.init(StateMachine()) }

    /// - Parameter keepsOnlyHeaps: true to skip all but the heaps' lists of chunks, in bounded memory.
    public init(keepsOnlyHeaps: Bool) {
        self.init()
        if keepsOnlyHeaps { outlineThreshold = 0 }
    }

    /// - Parameter state: an empty one, whose limits hold.
    init(_ state: StateMachine) { loader = StateLoader(state) }

    /// Takes the next bytes.
    /// - Throws: when a frame is damaged, or is none that an encoder writes; the decoder is of no use then.
    /// - Complexity: O(bytes).
    public mutating func add(_ bytes: ArraySlice<UInt8>) throws(SnapshotFailure) {
        pending.append(contentsOf: bytes)
        var start = 0
        while let end = try frameEnd(from: start) {
            let frame = pending[start..<end]
            if hasPrologue {
                if isBackup, appendix == nil, let marked = BackupFraming.Appendix(marker: frame) {
                    appendix = marked
                    start = end
                    continue
                }
                if hasHead, offset > outlineThreshold, !loader.isOutline { loader.reduceToOutline() }
                try take(frame, at: offset + UInt64(start))
            } else {
                try SnapshotFormat.checkPrologue(frame)
                hasPrologue = true
            }
            crc.update(frame)
            start = end
        }
        pending.removeSubrange(..<start)
        offset += UInt64(start)
    }

    /// The bytes that were added after the end of a snapshot with a contents marker. Call ``finish()`` next.
    /// - Returns: `nil` before the end, and without a marker.
    public mutating func takeContents() -> [UInt8]? {
        guard state != nil, markerSize > 0 else { return nil }
        defer { pending = [] }
        return pending
    }

    /// True if bytes follow the end. ``finish()`` accepts only etcd's trailer there, and does not check its digest.
    public var hasEtcdTrailer: Bool { state != nil && !pending.isEmpty }

    /// The state, when all bytes were added.
    /// - Returns: also how many bytes there were, and their CRC-32C.
    /// - Throws: when the end is missing.
    public mutating func finish() throws(SnapshotFailure) -> (StateMachine, size: UInt64, checksum: UInt32) {
        let size = offset + UInt64(pending.count)
        let isTrailer = size % 512 == 32 && pending.count >= 32 && pending.dropLast(32).allSatisfy { $0 == 0 }
        if state != nil, !pending.isEmpty, !isTrailer {
            throw SnapshotFailure(offset: offset, reason: "unexpected data after the end of the snapshot")
        }
        guard let state else {
            throw SnapshotFailure(offset: size, reason: "the snapshot is truncated")
        }
        // Who goes on with the state must be the only one who refers to it.
        self.state = nil
        return (state, size, crc.value)
    }

    /// The end of the frame that begins at `start`; `nil` while it has not come.
    private func frameEnd(from start: Int) throws(SnapshotFailure) -> Int? {
        let available = pending.count - start
        guard hasPrologue else {
            return available >= SnapshotFormat.prologueSize ? SnapshotFormat.prologueSize : nil
        }
        if state != nil, isBackup, markerSize > 0 || available < 512 + 32 { return nil }
        guard state == nil || available == 0 else {
            throw SnapshotFailure(
                offset: offset + UInt64(start), reason: "unexpected data after the end of the snapshot")
        }
        guard let size = SnapshotFormat.frameSize(at: pending[start...]) else { return nil }
        return available >= size ? start + size : nil
    }

    private mutating func take(_ frame: ArraySlice<UInt8>, at offset: UInt64) throws(SnapshotFailure) {
        do throws(ByteReader.Failure) {
            var reader = try SnapshotFormat.open(frame)
            try take(kind: try reader.readUInt8(), &reader, at: offset)
            try reader.expectEnd()
        } catch {
            throw SnapshotFailure(offset: offset, reason: error.description)
        }
    }

    private mutating func take(
        kind: UInt8, _ reader: inout ByteReader, at offset: UInt64
    ) throws(ByteReader.Failure) {
        guard hasHead == (kind != SnapshotFormat.head) else {
            throw .malformed("a frame of kind \(kind) is out of order")
        }
        switch kind {
        case SnapshotFormat.head:
            try loader.restoreHead(from: &reader)
            hasHead = true
            keyCount = loader.keyCount
            sessionCount = loader.sessionCount
        case SnapshotFormat.end:
            let size = try reader.readUInt64()
            let whole = try reader.readUInt32()
            guard size == offset - markerSize, whole == crc.value else {
                throw .malformed("the end belongs to another snapshot")
            }
            state = try loader.finish(hash: StateHash(high: try reader.readUInt64(), low: try reader.readUInt64()))
        default:
            guard let part = StateMachine.Part(rawValue: kind) else {
                throw .unknown("unknown frame kind \(kind): upgrade this binary")
            }
            try loader.restore(part, from: &reader)
        }
    }
}

/// Reads the outline of a snapshot in bounded memory. It verifies all checksums, and the state hash of a small
/// snapshot.
public struct SnapshotScanner: Sendable {
    private var decoder: SnapshotDecoder = SnapshotDecoder()

    /// - Parameter decodedBytes: the size up to which the whole state is decoded. It takes up to ten times as much
    ///   memory.
    public init(decodedBytes: UInt64 = 8 << 20) { decoder.outlineThreshold = decodedBytes }

    public mutating func add(_ bytes: ArraySlice<UInt8>) throws(SnapshotFailure) { try decoder.add(bytes) }

    public mutating func finish() throws(SnapshotFailure) -> SnapshotOutline {
        SnapshotOutline(try decoder.finish().0, keyCount: decoder.keyCount, sessionCount: decoder.sessionCount)
    }
}
