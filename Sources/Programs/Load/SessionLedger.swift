/// The appends of a run. The append with the number `sequence` goes to the log `sequence % logCount`.
struct SessionLedger {
    struct Append {
        /// It must follow every append to its log that was acknowledged before it was sent.
        let lowestIndex: UInt64
        /// `nil` unless it was acknowledged.
        var index: UInt64?
        var mayBeStored: Bool = false
    }

    /// By sequence number.
    private(set) var appends: [Append] = []
    private(set) var highestRevision: UInt64 = 0
    /// For each log, the index after its highest acknowledged one.
    private var nextIndexes: [UInt64]

    init(logCount: Int) { nextIndexes = Array(repeating: 0, count: logCount) }

    var logCount: Int { nextIndexes.count }

    /// The numbers of the appends that were sent to a log.
    func sequences(of log: Int) -> StrideTo<Int> { stride(from: log, to: appends.count, by: logCount) }

    /// Records that the next append is sent.
    mutating func send() { appends.append(Append(lowestIndex: nextIndexes[appends.count % logCount])) }

    mutating func acknowledge(_ sequence: Int, index: UInt64, revision: UInt64) {
        appends[sequence].index = index
        appends[sequence].mayBeStored = true
        nextIndexes[sequence % logCount] = max(nextIndexes[sequence % logCount], index + 1)
        highestRevision = max(highestRevision, revision)
    }

    mutating func markUncertain(_ sequence: Int) { appends[sequence].mayBeStored = true }
}
