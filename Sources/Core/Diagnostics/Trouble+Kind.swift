extension Trouble {
    /// The class of a problem. Raw values appear in `/v1/cluster` and in the metrics, where alerts select them.
    public enum Kind: String, Sendable, CaseIterable {
        // The leader and its majority
        case noLeader = "no_leader"
        case noMajority = "no_majority"
        case notAcknowledged = "not_acknowledged"
        case notReady = "not_ready"
        case notRedundant = "not_redundant"
        case upgradeWaiting = "upgrade_waiting"

        // Links and certificates
        case unreachable
        case oneWay = "one_way"
        case cutOff = "cut_off"
        case linkBroken = "link_broken"
        case tlsFailure = "tls_failure"
        case certificateNotLoaded = "certificate_not_loaded"

        // Members
        case starting, joining, behind, vacant, suspended
        case notServing = "not_serving"
        case notMember = "not_member"
        case longTurn = "long_turn"
        case emptyDisk = "empty_disk"
        case replacedDisk = "replaced_disk"
        case replacementWaiting = "replacement_waiting"
        case replicaExpiring = "replica_expiring"
        case releaseTooOld = "release_too_old"
        case duplicateMember = "duplicate_member"
        case foreignNode = "foreign_node"
        case otherCluster = "other_cluster"

        // The state
        case stateCorrupt = "state_corrupt"
        case statesDiffer = "states_differ"
        case stateLimit = "state_limit"
        case purgeOverdue = "purge_overdue"

        // Disks
        case noSpace = "no_space"
        case diskFull = "disk_full"
        case diskQuota = "disk_quota"
        case diskLow = "disk_low"
        case inodesLow = "inodes_low"
        case diskStalled = "disk_stalled"
        case diskSlow = "disk_slow"
        case notCompacted = "not_compacted"
        case invalidSnapshot = "invalid_snapshot"

        // Heaps and the archive
        case contentsMissing = "contents_missing"
        case contentsNoSpace = "contents_no_space"
        case contentsLimit = "contents_limit"
        case contentsLost = "contents_lost"
        case archivingStopped = "archiving_stopped"
        case archiveLimit = "archive_limit"
        case archiveLost = "archive_lost"

        // Backups
        case backupOverdue = "backup_overdue"
        case backupLagging = "backup_lagging"
        case backupConflict = "backup_conflict"

        /// Reported by a member of another release, without a kind that this one knows.
        case other

        /// True for the explanations of a member's absence, which replace each other as the evidence changes.
        var explainsAbsence: Bool { [.unreachable, .oneWay, .cutOff, .tlsFailure, .emptyDisk].contains(self) }
    }
}
