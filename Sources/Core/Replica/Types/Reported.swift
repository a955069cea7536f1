import Diagnostics
import Raft

/// The last reports to the operator, so that only news is logged.
struct Reported {
    /// The time after which a copy of a data directory that was not heard again is forgotten.
    static let copiesMilliseconds: UInt64 = 30_000

    var role = Raft.Role.follower
    var term: Term = 0
    var leader: String?
    var isWiped = false
    /// The last term whose leader has contradicted a committed entry.
    var contradictedTerm: Term?
    var isMismatch = false
    var corruptMembers: [InstanceID] = []
    /// True once it was reported that nobody leads.
    var isLeaderMissing = false
    /// The members that this leader no longer hears.
    var silent: [Member.Number] = []
    /// The time of the next check.
    var nextSilence = Instant.zero
    /// Two nodes on copies of one data directory, and the time until when that is taken for true: the copy says hello again and again.
    var copies: Trouble?
    var copiesEnd = Instant.zero
}
