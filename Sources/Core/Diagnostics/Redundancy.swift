/// A leader's assessment of how many members its cluster can lose: docs/internals/health.md#fault-tolerance.
public struct Redundancy: Sendable, Equatable {
    /// The reason why the leader does not rely on a voter. Raw values appear in `/raft/report`.
    public enum Shortfall: String, Sendable {
        case unresponsive
        case diskFull = "disk_full"
        case corrupt
        case lagging
        case stalled
        case contents

        /// A phrase that follows the voter's name.
        var phrase: String {
            switch self {
            case .unresponsive: "has not responded to the leader"
            case .diskFull: "has a full disk"
            case .corrupt: "has a corrupt state"
            case .lagging: "is catching up on the log"
            case .stalled: "does not acknowledge entries"
            case .contents: "has not confirmed that it has all heap contents"
            }
        }
    }

    /// The number of members that can be lost while writes continue and all acknowledged data stay readable.
    public var faultTolerance: Int = 0
    /// The voters that can acknowledge writes, minus a majority. Negative if they are too few.
    public var spareVoters: Int = 0
    /// The voters that can acknowledge writes and have all contents. Known only at the leader.
    public var completeVoters: Int = 0
    /// By voter name.
    public var shortfalls: [String: Shortfall] = [:]

    public init() {}

    /// `nil` unless a majority can acknowledge writes.
    public var outlook: WriteOutlook? {
        spareVoters < 0 ? nil : WriteOutlook(faultTolerance: faultTolerance, spareVoters: spareVoters)
    }
}

/// The effect of further failures on a cluster that still accepts writes.
public struct WriteOutlook: Sendable, Equatable {
    private let faultTolerance: Int
    private let spareVoters: Int

    /// - Parameter spareVoters: as in ``Redundancy``.
    public init(faultTolerance: Int, spareVoters: Int) {
        self.faultTolerance = faultTolerance
        self.spareVoters = spareVoters
    }

    var sentence: String {
        if spareVoters == 0 { return "Writes continue; one more failure will stop them." }
        if faultTolerance == 0 { return "Writes continue; one more failure may make data unavailable." }
        let voters: String = faultTolerance == 1 ? "voter" : "voters"
        return "Writes continue; the cluster tolerates the loss of \(faultTolerance) more \(voters)."
    }
}
