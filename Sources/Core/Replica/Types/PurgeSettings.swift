/// The schedule of purges and of returning space. Times are in milliseconds.
public struct PurgeSettings: Sendable {
    static let defaultDeadlineMilliseconds: UInt64 = 30 * 86_400_000

    /// `--purge-after`
    public var deadlineMilliseconds: UInt64 = defaultDeadlineMilliseconds
    /// The time between a mark and its purge, in which running watches pass the mark.
    public var delayMilliseconds: UInt64 = 5_000
    public var spaceCheckMilliseconds: UInt64 = 10_000
    /// The bytes beyond twice the state that are not worth a snapshot.
    public var slackBytes: UInt64 = 32 << 20

    public init() {}

    /// A third of the deadline each passes until the next mark, its purge, and the members' reports.
    var intervalMilliseconds: UInt64 { deadlineMilliseconds / 3 }

    var warning: String? {
        guard deadlineMilliseconds < 900_000 else { return nil }
        return
            "--purge-after leaves \(intervalMilliseconds / 1000) s of history, and Kubernetes expects 5 minutes: use 15m or more with it"
    }
}
