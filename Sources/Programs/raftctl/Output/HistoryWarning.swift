import Bytes

/// A large history of etcd's API that no client compacts, as `usage` and `health --production` report it.
struct HistoryWarning {
    static let advice: String =
        "If no client reads old revisions, set max-history-size, such as to 64MiB. Otherwise run etcdctl compaction regularly"

    let message: String

    /// - Parameter report: the usage, or a member's setup.
    init?(_ report: JSONObject) {
        guard let bytes = report["uncompacted_history"]?.uint64, bytes > 0 else { return nil }
        message = "etcd's history of keys takes up to \(Printable.size(bytes)) of memory, and no client compacts it"
    }
}
