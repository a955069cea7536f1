import Bytes
import HTTP
import StateMachine

/// The checks of `raftctl health --production` that compare the members' rows in `/v1/cluster`.
struct MemberChecks {
    /// The greatest 99th percentile of fsyncs, in seconds: a third of the default election timeout.
    private static let syncSeconds: Double = 0.1
    /// The greatest difference between clocks, in milliseconds, beyond the time that the survey may take.
    private static let skewMilliseconds: UInt64 = 1000

    private let members: [JSONObject]

    init(_ members: [JSONObject]) { self.members = members }

    var voters: Finding {
        let count: Int = members.count { !["learner", "removed"].contains($0["role"]?.string) }
        let message: String = ShownText.count(count, "voter")
        guard count >= 3 else {
            return .failed(
                "voters", "\(message), so the loss of one stops the cluster", remedy: "Add nodes, to three or five")
        }
        guard !count.isMultiple(of: 2) else {
            return .failed(
                "voters", "\(message) tolerate no more failures than \(count - 1)", remedy: "Add a voter, or remove one"
            )
        }
        return .passed("voters", message)
    }

    var security: [Finding] {
        let page: String = "as docs/operations/security.md shows"
        return [
            check(
                "cluster-tls", "cluster_tls", is: true, passed: "all nodes require certificates of each other",
                failed: "the cluster port accepts nodes without TLS",
                remedy: "Set cluster-ca and unset insecure, \(page)"),
            check(
                "client-tls", "plain_client_port", is: false, passed: "all client ports use TLS",
                failed: "the client port has no TLS", remedy: "Set http-cert, \(page)"),
        ]
    }

    var healing: [Finding] {
        [
            check(
                "rejoining", "rejoins", is: true, passed: "a member with an empty disk returns to this cluster",
                failed: "an empty disk could start a second cluster",
                remedy: "Set join to another member's address, or set peers and auto-join"),
            check(
                "replacement", "replaces_disks", is: true, passed: "a lost disk is replaced automatically",
                failed: "the automatic replacement of disks is off", remedy: "Set replace-after, such as to 1m"),
            check(
                "data-directory", "temporary_data", is: false, passed: "no data is in memory or in a temporary folder",
                failed: "the data directory is in memory or in a temporary folder",
                remedy: "Stop the node, move the directory to a persistent disk, and set data-dir"),
        ]
    }

    var agreement: [Finding] { [versions, limits] }

    var timing: [Finding] { [fsync, clocks, roundTrips] }

    /// A warning if a member keeps its need for tokens only on its data volume.
    var missingVolumes: Finding? {
        let exposed: [JSONObject] = members.filter { $0["setup"]?.object != nil }
            .filter { $0["setup"]?.object?["keeps_authentication"] != true }
        let message: String = "on \(names(exposed)), a start without the data volumes may disable authentication"
        let advice: String = """
            Run install -o raftd -m 644 /dev/null /etc/raftd/raftd.json.state and restart. In \
            containers, set require-tokens. See "Missing data volumes" in docs/operations/security.md
            """
        return exposed.isEmpty ? nil : Finding(check: "missing-volumes", message: message, remedy: nil, warning: advice)
    }

    /// A warning if all members report that no other host stands by for this one.
    func loneShipper(_ host: String) -> Finding? {
        let own: JSONValue = .string(RequestTarget.percentEncoded(host.utf8))
        guard members.allSatisfy({ [[], [own]].contains($0["setup"]?.object?["shippers"]?.array) }) else { return nil }
        let advice: String = "Run raftd-backup-follow on another machine too, so that it can take over"
        return Finding(check: "shippers", message: "only \(host) ships the log", remedy: nil, warning: advice)
    }

    var history: Finding? {
        members.lazy.compactMap { $0["setup"]?.object.flatMap(HistoryWarning.init) }.first.map {
            Finding(check: "history", message: $0.message, remedy: nil, warning: HistoryWarning.advice)
        }
    }

    private func check(
        _ name: String, _ field: String, is wanted: Bool, passed: String, failed: String, remedy: String
    ) -> Finding {
        let failing: [JSONObject] = members.filter { $0["setup"]?.object?[field]?.bool == !wanted }
        guard failing.isEmpty else { return .failed(name, "on \(names(failing)), \(failed)", remedy: remedy) }
        return unchecked(name) ?? .passed(name, passed)
    }

    /// A failure if some members have not reported their settings.
    private func unchecked(_ check: String) -> Finding? {
        let silent: [JSONObject] = members.filter { $0["setup"]?.object == nil }
        guard !silent.isEmpty else { return nil }
        return .failed(
            check, "not checked on \(names(silent))", remedy: "Make sure that every member runs")
    }

    private var versions: Finding {
        let version: (JSONObject) -> String = { $0["version"]?.string ?? "unknown" }
        guard let difference = difference(in: version, orderedBy: Self.isEarlierVersion) else {
            return .passed("versions", "all members run \(members.first?["version"]?.string ?? "the same")")
        }
        return .failed("versions", difference, remedy: "Run the same release on every member")
    }

    /// Compares the numbers, since 0.10.0 precedes 0.9.0 as text.
    private static func isEarlierVersion(_ left: String, _ right: String) -> Bool {
        guard let first = Release(left), let second = Release(right), first != second else { return left < right }
        return first < second
    }

    private var limits: Finding {
        if let failure = unchecked("limits") { return failure }
        let flags: Set<String> = Set(members.flatMap { limits(of: $0).members.map(\.key) })
        let differences: [String] = flags.sorted().compactMap { flag in
            difference { limits(of: $0)[flag]?.text ?? "unset" }.map { "\(flag) is \($0)" }
        }
        guard !differences.isEmpty else { return .passed("limits", "all members have the same limits and timeouts") }
        return .failed(
            "limits", differences.joined(separator: ". "),
            remedy: "Give every member the same values, so that a failover changes nothing for clients")
    }

    private var fsync: Finding {
        guard let (name, seconds) = greatest("sync_p99") else {
            return .passed("fsync", "not measured, since nothing was written in the last minute")
        }
        let message: String =
            "the highest p99 of the last minute is \(Printable.decimal(seconds * 1000)) ms, on \(name)"
        guard seconds > Self.syncSeconds else { return .passed("fsync", message) }
        return .failed(
            "fsync", message,
            remedy: "Use a disk that needs at most \(Int(Self.syncSeconds * 1000)) ms, such as a local SSD")
    }

    private var clocks: Finding {
        if let failure = unchecked("clocks") { return failure }
        let times: [(name: String, time: UInt64)] = members.compactMap { member in
            member["time"]?.string.flatMap(UTCTime.milliseconds).map { (names([member]), $0) }
        }.sorted { $0.time < $1.time }
        // The reports are of different moments: a node waits one election timeout for them.
        let tolerance: UInt64 = Self.skewMilliseconds + (electionTimeouts.max() ?? 0)
        guard let first = times.first, let last = times.last, last.time - first.time > tolerance else {
            return .passed(
                "clocks", "no difference exceeds the limit of \(Printable.decimal(Double(tolerance) / 1000)) s")
        }
        let seconds: String = Printable.decimal(Double(last.time - first.time) / 1000)
        return .failed(
            "clocks", "the clock of \(last.name) is \(seconds) s ahead of that of \(first.name)",
            remedy: "Run NTP on every machine, such as chrony or systemd-timesyncd")
    }

    private var roundTrips: Finding {
        let check: String = "round-trips"
        guard let (name, seconds) = greatest("round_trip") else {
            return members.count == 1
                ? .passed(check, "there is no other member")
                : .failed(
                    check, "not measured yet", remedy: "Retry a few seconds after the cluster has elected a leader")
        }
        let message: String = "the longest from the leader is \(Printable.decimal(seconds * 1000)) ms, to \(name)"
        let needed: Double = (2 * seconds * 1000).rounded(.up)
        guard let timeout = electionTimeouts.min(), needed > Double(timeout) else { return .passed(check, message) }
        return .failed(
            check, message,
            remedy:
                "Raise election-timeout-min to at least twice that, and election-timeout-max with it, on every member")
    }

    /// `--election-timeout-min`, in milliseconds.
    private var electionTimeouts: [UInt64] { members.compactMap { limits(of: $0)["election-timeout-min"]?.uint64 } }

    private func limits(of member: JSONObject) -> JSONObject {
        member["setup"]?.object?["limits"]?.object ?? JSONObject()
    }

    private func greatest(_ field: String) -> (name: String, value: Double)? {
        members.compactMap { member in member[field]?.double.map { (names([member]), $0) } }.max { $0.1 < $1.1 }
    }

    /// Such as `1 on db1, db2; 2 on db3`; `nil` if all members have the same value.
    private func difference(
        in value: (JSONObject) -> String, orderedBy precedes: (String, String) -> Bool = { $0 < $1 }
    ) -> String? {
        let groups: [String: [JSONObject]] = Dictionary(grouping: members, by: value)
        guard groups.count > 1 else { return nil }
        let ordered: [(key: String, value: [JSONObject])] = groups.sorted { precedes($0.key, $1.key) }
        return ordered.map { "\($0.key) on \(names($0.value))" }.joined(separator: "; ")
    }

    private func names(_ members: [JSONObject]) -> String {
        members.map { $0["node_id"]?.string ?? "?" }.joined(separator: ", ")
    }
}
