import Backups
import Bytes

/// `raftctl backup --every` for one repository. The cluster has one schedule, so it monitors only one such job.
struct ScheduledJob {
    let location: String
    /// In seconds.
    let interval: UInt64
    /// As the repository's newest backup says; `nil` if it does not.
    let wasMonitored: Bool?
    /// The cluster's backups in the repository.
    let backups: Set<BackupID>

    /// True for the first job, until one with a shorter interval comes, or the job moves together with the log.
    /// - Parameter state: the field `backups` of `/v1/cluster`.
    func isMonitored(by state: JSONObject) -> Bool {
        guard let scheduled = state["interval"]?.uint64, interval >= scheduled else { return true }
        let last: JSONObject? = state["last"]?.object
        let logLocation: String? = state["continuous"]?.object?["location"]?.string
        if RepositoryLocation.areAlike(location, logLocation ?? ""), interval == scheduled { return true }
        if state["schedule_met"]?.bool == false || last == nil, interval == scheduled { return true }
        let hasLast: Bool = backups.contains { $0.revision == last?["revision"]?.uint64 }
        let lastLocation = last?["location"]?.string ?? ""
        // It has lost the last backup, or each machine has a directory of this name.
        if !hasLast, RepositoryLocation.areAlike(location, lastLocation) { return true }
        // The job in the shipper's repository has taken the schedule over.
        if !hasLast, let logLocation, RepositoryLocation.areAlike(lastLocation, logLocation) { return false }
        return wasMonitored != false && (hasLast || interval == scheduled)
    }
}
