public import Bytes
import Raft
import StateMachine

/// The report that a member gives the others of itself: `GET /raft/report`, from which any node makes `/v1/cluster`. Members of another release may lack
/// fields, or have more.
public struct MemberReport {
    public let document: JSONObject

    public init(_ node: NodeState) {
        let (status, figures) = (node.status, node.figures)
        var document = JSONObject()
        document["node_id"] = .string(status.nodeID)
        document["cluster_id"] = status.clusterID == .none ? .null : .string(status.clusterID.description)
        document["client_address"] = node.clientAddress.map { .string($0) } ?? .null
        document["role"] = .string(status.standing)
        document["version"] = .string(Version.current)
        document["started"] = .string(UTCTime.text(milliseconds: figures.startedAt))
        document["last_applied"] = JSONValue(status.lastApplied)
        document["sync_p99"] = figures.recentSyncs.quantile(0.99).map { .number($0) } ?? .null
        document["request_p99"] = figures.recentRequests.quantile(0.99).map { .number($0) } ?? .null
        document["requests"] = JSONValue(figures.requestCount)
        document["disk_free"] = JSONValue(figures.freeBytes)
        document["disk_free_inodes"] = figures.freeInodes.map { JSONValue($0) } ?? .null
        document["state_size"] = JSONValue(UInt64(status.contentBytes))
        document["state_limit"] = JSONValue(status.contentLimit)
        document["contents_size"] = JSONValue(status.heapContents.size)
        document["contents_limit"] = JSONValue(status.heapContents.limit)
        document["contents_missing"] = JSONValue(status.heapContents.missing)
        document["contents_garbage"] = JSONValue(status.heapContents.garbage)
        document["sessions_resident"] = JSONValue(UInt64(status.residentSessionBytes))
        document["sessions_archived"] = JSONValue(UInt64(status.archivedSessionBytes))
        document["log_format"] = JSONValue(status.diskFormat.rawValue)
        document["held_format"] = status.heldFormat.map { JSONValue($0.rawValue) } ?? .null
        document["leader_priority"] = JSONValue(UInt64(status.leaderPriority))
        document["time"] = .string(UTCTime.text(milliseconds: figures.now))
        document["setup"] = figures.setup?.document
        // The others are for whoever makes the whole of the parts.
        document["backups"] = status.backups.document(now: figures.now)
        document["purge_obstacle"] = status.purge.obstacle.map { .string($0) }
        document["purge_pack_obstacle"] = status.purge.packObstacle.map { .string($0) }
        document["purge_leftovers"] = .array(status.purge.leftovers.map { .string($0) })
        document["suspended"] = .bool(status.isSuspended)
        document["term"] = JSONValue(status.term)
        document["leader_id"] = status.leaderID.map { .string($0) } ?? .null
        document["commit_index"] = JSONValue(status.commitIndex)
        document["fault_tolerance"] = JSONValue(UInt64(status.faultTolerance))
        document["leaderless_for"] = .number(Double(status.leaderlessMilliseconds) / 1000)
        document["heard"] = .object(MemberReport.silences(status.peers))
        document["links"] = .object(MemberReport.links(status.peers, figures.tlsFailures))
        if status.role == .leader {
            document["backlog"] = JSONValue(UInt64(status.backlogBytes))
            document["silent"] = .array(status.peers.filter { $0.isSilent == true }.map { .string($0.name) })
            var lagging = JSONObject()
            for peer in status.peers { if let bytes = peer.lagBytes { lagging[peer.name] = JSONValue(bytes) } }
            document["lagging"] = .object(lagging)
        }
        var diagnoses: JSONObject = JSONObject()
        for peer in status.peers { diagnoses[peer.name] = peer.diagnosis?.document }
        document["diagnoses"] = .object(diagnoses)
        if status.isFailing, !status.isReady { document["failure"] = .string(status.reason) }
        document["commit_obstacle"] = status.commitObstacle.map { .string($0) }
        if let redundancy = status.redundancy { document["redundancy"] = redundancy.document }
        document["troubles"] = .array(figures.troubles.map(\.document))
        document["leader_troubles"] = .array(figures.leaderTroubles.map(\.document))
        document["problem_ages"] = figures.problemAges.document
        document["events"] = .array(figures.events.map { $0.document(of: status.nodeID) })
        self.document = document
    }

    /// The report of a node that still reads its log.
    /// - Parameter progress: how far it is, in words.
    public static func document(starting nodeID: String, progress: String) -> JSONValue {
        let trouble = Trouble(
            .starting, of: [nodeID], .degraded, "\(nodeID) is starting: \(progress).",
            cure: "Wait: it rejoins the cluster automatically")
        return [
            "node_id": .string(nodeID), "role": "starting", "version": .string(Version.current),
            "troubles": [trouble.document],
        ]
    }

    /// - Returns: nil if it is no report.
    init?(reading text: [UInt8]) {
        // discarded: then the member answers, and nothing more is known of it
        guard let document = (try? JSONParser.parse(text))?.object, document["node_id"]?.string != nil else {
            return nil
        }
        self.document = document
    }

    /// The fields that `/v1/cluster` shows of each member.
    static let shown = [
        "client_address", "version", "started", "last_applied", "sync_p99", "request_p99", "requests", "disk_free",
        "disk_free_inodes", "state_size", "state_limit", "contents_size", "contents_limit", "contents_missing",
        "contents_garbage", "log_format", "held_format", "sessions_resident", "sessions_archived", "leader_priority",
        "time", "setup", "term", "commit_index",
    ]

    var role: String { document["role"]?.string ?? "?" }
    var leaderID: String? { document["leader_id"]?.string }
    /// Nil for a node that belongs to none yet, or to a release that does not tell.
    var clusterID: String? { document["cluster_id"]?.string }
    var events: [JSONValue] { document["events"]?.array ?? [] }
    var troubles: [Trouble] { document["troubles"]?.array?.compactMap(Trouble.init) ?? [] }
    var leaderTroubles: [Trouble] { document["leader_troubles"]?.array?.compactMap(Trouble.init) ?? [] }
    func number(_ name: String) -> UInt64 { document[name]?.uint64 ?? 0 }

    /// `nil` unless this member leads and runs 0.6 or later.
    var redundancy: Redundancy? {
        guard let object = document["redundancy"]?.object else { return nil }
        var redundancy: Redundancy = Redundancy()
        redundancy.faultTolerance = Int(clamping: number("fault_tolerance"))
        redundancy.spareVoters = object["spare_voters"]?.uint64.map { Int(clamping: $0) } ?? -1
        for entry in object["shortfalls"]?.array?.compactMap(\.object) ?? [] {
            guard let name = entry["node_id"]?.string else { continue }
            redundancy.shortfalls[name] = entry["reason"]?.string.flatMap(Redundancy.Shortfall.init)
        }
        return redundancy
    }

    /// True if this member, which leads, hears another one; nil if it does not say.
    func hears(_ name: String, _ report: MemberReport?) -> Bool? {
        guard let silent = document["silent"]?.array else { return nil }
        return report?.role == "starting" || !silent.contains(.string(name))
    }

    /// About the bytes of the log that another member lacks, if this member leads and they are many; else nil.
    func lagBytes(of name: String) -> UInt64? { document["lagging"]?.object?[name]?.uint64 }

    /// See ``PeerStatus/diagnosis``.
    func diagnosis(of name: String) -> Trouble? { document["diagnoses"]?.object?[name].flatMap(Trouble.init) }

    /// The seconds since this member has heard another one; nil if it has not since its start.
    func silence(of name: String) -> Double? { document["heard"]?.object?[name]?.double }

    /// This member's view of its link to another one.
    func link(to name: String) -> JSONObject? { document["links"]?.object?[name]?.object }

    /// True if this member has had no leader for longer than an election explains.
    var isLeaderless: Bool {
        document["leaderless_for"]?.double ?? 0 >= Double(PeerStatus.leaderlessMilliseconds) / 1000
    }

    private static func links(_ peers: [PeerStatus], _ tlsFailures: [String: String]) -> JSONObject {
        var links: JSONObject = JSONObject()
        for peer in peers {
            links[peer.name] = [
                "round_trip": peer.roundTripMicroseconds.map { .number(Double($0) / 1e6) } ?? .null,
                "backlog": peer.backlogBytes.map { JSONValue($0) } ?? .null, "saturated": .bool(peer.isSaturated),
                "leaderless": .bool(peer.isLeaderless), "steady": .bool(peer.isSteady),
                "failure": peer.linkFailure.map { .string($0) } ?? .null, "inbound": .bool(peer.reachesThisNode),
                "tls_failure": tlsFailures[peer.address].map { .string($0) } ?? .null,
            ]
        }
        return links
    }

    private static func silences(_ peers: [PeerStatus]) -> JSONObject {
        var silences = JSONObject()
        for peer in peers { silences[peer.name] = peer.silentMilliseconds.map { .number(Double($0) / 1000) } }
        return silences
    }
}

extension Trouble {
    fileprivate init?(_ value: JSONValue) {
        guard let object = value.object, let severity = object["status"]?.string.flatMap(Severity.init),
            let message = object["message"]?.string, let cure = object["cure"]?.string
        else { return nil }
        self.init(
            object["kind"]?.string.flatMap(Kind.init) ?? .other,
            of: object["members"]?.array?.compactMap(\.string) ?? [],
            severity, message, cure: cure)
    }

    var document: JSONValue {
        [
            "status": .string(severity.rawValue), "kind": .string(kind.rawValue),
            "members": .array(members.map { .string($0) }), "message": .string(message), "cure": .string(cure),
        ]
    }
}

extension Redundancy {
    fileprivate var document: JSONValue {
        let entries: [JSONValue] = shortfalls.sorted { $0.key < $1.key }.map {
            ["node_id": .string($0.key), "reason": .string($0.value.rawValue)]
        }
        return [
            "spare_voters": spareVoters < 0 ? .null : JSONValue(UInt64(spareVoters)), "shortfalls": .array(entries),
        ]
    }
}

extension NodeEvent {
    fileprivate func document(of nodeID: String) -> JSONValue {
        [
            "time": .string(UTCTime.text(milliseconds: time)), "node_id": .string(nodeID),
            "level": .string(level.rawValue), "message": .string(message), "id": id.map { .string($0) } ?? .null,
        ]
    }
}
