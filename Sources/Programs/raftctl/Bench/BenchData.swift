import Load

/// The data of one workload in a cluster: its verification and its deletion.
protocol BenchData: AnyObject {
    /// The kinds of discrepancy that the verification can find.
    var checkedKinds: [Discrepancies.Kind] { get }
    /// The highest revision of an acknowledged write.
    var highestRevision: UInt64 { get }
    var tallies: [Tally] { get }
    /// The command that deletes the data of all runs.
    var cleanupCommand: String { get }

    /// Reads what it needs from the cluster, and returns the load. It precedes the verification.
    func prepare() throws -> any Workload
    /// Compares a node's data with the acknowledged writes; `nil` if the node did not return all of it.
    func compare(_ node: NodeReader) -> Discrepancies?
    /// Deletes the data of this run, and optionally that of earlier runs.
    func delete(includingEarlierRuns: Bool) throws
}

/// The items of one kind that a run has deleted, and those that it leaves.
struct Tally {
    /// In the singular.
    let noun: String
    let deleted: Int
    /// A write with an unknown outcome counts as stored.
    let left: Int
    /// The names of those that are left.
    let names: String

    func text(cleanupCommand: String) -> String {
        guard left > 0 else { return "\(deleted) deleted, none left" }
        return (deleted > 0 ? "\(deleted) deleted, " : "") + "\(left) left, \(names); `\(cleanupCommand)` deletes them"
    }
}
