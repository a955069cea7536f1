public import StateMachine

/// All settings of the chunk store and the archiver. Times are in milliseconds.
public struct ChunkSettings: Sendable {
    let contents: ContentsSettings
    let archive: ArchiveSettings
    let heartbeatMilliseconds: UInt64
    /// The pause before an operation is retried.
    let retryMilliseconds: UInt64
    /// The same after a lack of space, or of a connection.
    let stallRetryMilliseconds: UInt64
    /// The least time between two scans of the packs.
    let packScanMilliseconds: UInt64

    public init(
        contents: ContentsSettings, archive: ArchiveSettings, heartbeatMilliseconds: UInt64, retryMilliseconds: UInt64,
        stallRetryMilliseconds: UInt64, packScanMilliseconds: UInt64
    ) {
        self.contents = contents
        self.archive = archive
        self.heartbeatMilliseconds = heartbeatMilliseconds
        self.retryMilliseconds = retryMilliseconds
        self.stallRetryMilliseconds = stallRetryMilliseconds
        self.packScanMilliseconds = packScanMilliseconds
    }
}

/// The settings for chunk files. Times are in milliseconds, sizes in bytes.
public struct ContentsSettings: Sendable {
    /// `--max-contents-size`
    public var maxSize: UInt64 = .max
    /// The time between two garbage collection rounds while there is garbage, and the same while space is short.
    public var sweepMilliseconds: UInt64 = 600_000
    public var urgentSweepMilliseconds: UInt64 = 5_000
    /// The time without a renewal after which a backup's pin expires.
    public var backupHoldMilliseconds: UInt64 = 240_000
    /// The time without progress after which an upload fails, and the same if members are known to be unreachable.
    public var uploadTimeoutMilliseconds: UInt64 = 30_000
    public var unreachableMilliseconds: UInt64 = 3_000
    /// The size up to which a chunk travels with the request to hold it.
    public var inlineBytes: Int = 64 << 10
    /// The most files that are written together. Each takes a file descriptor until all are fsynced.
    public var maxOpenFiles: Int = 16
    /// The longest pause of the scrubber between two chunks.
    public var scrubPauseMilliseconds: UInt64 = 5_000

    public init() {}
}

/// The settings for archived entries. Times are in milliseconds.
public struct ArchiveSettings: Sendable {
    /// False for `--archive-after never`. Existing packs are still read and rewritten.
    public var isEnabled: Bool = true
    /// `--archive-after`; `nil` archives only under memory pressure.
    public var idleMilliseconds: UInt64?
    public var limits: ArchiveLimits = ArchiveLimits()
    /// The least time between two scans of the logs.
    public var scanMilliseconds: UInt64 = 100
    /// The bytes of loaded blocks from which on further reads wait, and the longest wait.
    public var maxLoadedBytes: Int = 128 << 20
    public var readTimeoutMilliseconds: UInt64 = 30_000

    public init() {}
}
