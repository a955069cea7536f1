/// The contents of one segment file, for a person to look at: read as far as it verifies, whatever the rest of the directory says.
/// Recovery decides what they mean.
public struct SegmentInspection: Sendable {
    public let path: String
    /// 1 for the first segment.
    public let number: UInt64
    /// The size of the file, in bytes.
    public let size: UInt64
    public let clusterID: ClusterID
    /// The index of the first entry that the segment may hold: it voids what older ones hold from here on.
    public let firstIndex: LogIndex
    /// The number of valid bytes in the segment before this one.
    public let previousEnd: UInt64

    public private(set) var batchCount = 0
    public private(set) var entryCount = 0
    /// The first and the last entry that verify.
    public private(set) var firstPosition: LogPosition?
    public private(set) var lastPosition: LogPosition?
    /// The highest commit index that a batch tells.
    public private(set) var commitIndex: LogIndex = 0
    /// The number of bytes that verify.
    public private(set) var verifiedSize: UInt64
    /// The damage behind them. In the last segment of a log it may be a write that a crash tore, and then nothing is lost.
    public private(set) var damage: CorruptionError?

    private let header: SegmentHeader

    /// The numbers of the segments in a directory, in order.
    public static func numbers(in image: some DirectoryImage) throws(DiskReadFailure) -> [UInt64] {
        try image.names(in: SegmentName.directory).compactMap(SegmentName.number(of:)).sorted()
    }

    /// The path of segment `number`.
    public static func path(of number: UInt64) -> String { SegmentName.path(ofSegment: number) }

    /// Reads the header.
    /// - Throws: `.corruption` when it is damaged: without it nothing in the file can be verified.
    public init(reading number: UInt64, in image: some DirectoryImage) throws(RecoveryFailure) {
        self.number = number
        path = SegmentName.path(ofSegment: number)
        let path = path
        size = try RecoveryFailure.reading(try image.size(of: path)) ?? 0
        let bytes = try RecoveryFailure.reading(try image.read(path, offset: 0, count: Int(SegmentHeader.size)))
        do throws(CorruptionError) {
            header = try SegmentHeader.decode(bytes, number: number, path: path)
        } catch {
            throw .corruption(error)
        }
        clusterID = header.clusterID
        firstIndex = header.firstIndex
        previousEnd = header.previousEnd
        verifiedSize = SegmentHeader.size
    }

    /// Reads the batches, up to the first that does not verify.
    ///
    /// - Parameters:
    ///   - end: where they end, as the next segment's `previousEnd` tells; `nil` in the last segment.
    ///   - visit: gets the entries of each batch, and the highest commit index that a batch told so far.
    /// - Complexity: O(bytes); memory for a few MiB of them, or for the largest batch.
    public mutating func readBatches(
        in image: some DirectoryImage, upTo end: UInt64?,
        visit: (_ entries: [LogEntry], _ commitIndex: LogIndex) -> Void
    ) throws(DiskReadFailure) {
        let seed = header.seed
        let limit = min(end ?? size, size)
        var window = FileWindow(path: path, limit: limit)
        while verifiedSize < limit {
            try window.hold(BatchHeader.size, at: verifiedSize, from: image)
            let place = window.place(of: verifiedSize)
            guard let batch = BatchHeader(window.bytes, at: place, seed: seed),
                UInt64(batch.length) <= limit - verifiedSize
            else { break }
            try window.hold(batch.length, at: verifiedSize, from: image)
            guard window.end >= verifiedSize + UInt64(batch.length) else { break }
            guard let entries = decode(batch, in: window) else { return }
            note(batch, entries)
            visit(entries, commitIndex)
        }
        damage = try damage(upTo: end, in: image)
    }

    /// The entries of a batch that lies in `window`; `nil` when it is damaged, and then ``damage`` tells where.
    private mutating func decode(_ batch: BatchHeader, in window: FileWindow) -> [LogEntry]? {
        do throws(Batch.Damage) {
            return try Batch.decode(batch, in: window.bytes, at: window.place(of: verifiedSize))
        } catch {
            damage = error.corruption(path: path, batchOffset: verifiedSize)
            return nil
        }
    }

    private mutating func note(_ batch: BatchHeader, _ entries: [LogEntry]) {
        verifiedSize += UInt64(batch.length)
        batchCount += 1
        entryCount += entries.count
        firstPosition = firstPosition ?? entries.first?.position
        lastPosition = entries.last?.position ?? lastPosition
        commitIndex = max(commitIndex, batch.commitIndex)
    }

    /// The damage where the next batch should be; `nil` if there is only the end of the file, or zeros.
    private func damage(upTo end: UInt64?, in image: some DirectoryImage) throws(DiskReadFailure) -> CorruptionError? {
        if let end {
            guard verifiedSize < end else { return nil }
            return CorruptionError(
                path: path, offset: verifiedSize,
                reason: "no valid batch here, although the segment extends to \(end)")
        }
        if try image.isZero(path, from: verifiedSize, upTo: size) { return nil }
        return CorruptionError(
            path: path, offset: verifiedSize, reason: "neither a valid batch nor the end of the segment")
    }
}
