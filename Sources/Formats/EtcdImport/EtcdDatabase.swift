import Bytes

// etcd's buckets. Numbers are big-endian; a revision is main u64, "_", sub u64.
//
//     key         revision, and "t" for a delete → mvccpb.KeyValue
//     lease       id → leasepb.Lease (1: id, 2: granted TTL)
//     meta        consistent_index, term (from 3.5), scheduledCompactRev, finishedCompactRev, storageVersion (from 3.6)
//     auth        authEnabled → 0 or 1
//     authUsers   name → authpb.User
//     members     id → JSON with peerURLs and clientURLs
//     alarm       etcdserverpb.AlarmMember (2: 1 for NOSPACE, 2 for CORRUPT) → nothing

/// The database of an etcd member, or a snapshot of it: everything but the keys, which ``KeyReplay`` reads.
public struct EtcdDatabase {
    /// The highest revision that is accepted. It leaves room for a bump and the tokens of leases.
    static let maximumRevision: UInt64 = 1 << 60

    public let file: BoltFile
    /// The index of the last Raft entry that the file reflects.
    public private(set) var appliedIndex: UInt64 = 0
    /// False for etcd 3.4, which does not record the index of an entry that changes no key.
    public private(set) var isAppliedIndexExact: Bool = false
    /// The version of the schema, such as `3.6.0`; `nil` before etcd 3.6.
    public private(set) var storageVersion: [UInt8]?
    /// The last compaction, finished or not; 0 if there was none.
    public private(set) var compacted: Int64 = 0
    public private(set) var isAuthenticationEnabled: Bool = false
    /// True if a member serves clients over TLS, and so may require their certificates.
    public private(set) var hasClientTLS: Bool = false
    public private(set) var users: [[UInt8]] = []
    public private(set) var hasSpaceAlarm: Bool = false
    public private(set) var hasCorruptionAlarm: Bool = false

    /// - Throws: ``ImportFailure/corrupt(_:)``, and the errors of reading the file.
    public init(_ file: BoltFile) throws {
        self.file = file
        // etcd creates all of them at its first start. A damaged name must not pass for an empty bucket.
        for name in ["key", "meta", "lease", "auth", "alarm"] where !file.hasBucket(name) {
            throw ImportFailure.corrupt("it has no bucket named \(name), which every etcd 3 database has")
        }
        try file.forEach(in: "meta") { try readMeta(String(decoding: $0, as: UTF8.self), $1) }
        try file.forEach(in: "auth") { key, value in
            if key.elementsEqual("authRevision".utf8) { return }
            // Whatever is not recognized counts as enabled.
            if !key.elementsEqual("authEnabled".utf8) || value != [0] { isAuthenticationEnabled = true }
        }
        try file.forEach(in: "authUsers") { name, _ in users.append(Array(name)) }
        try file.forEach(in: "members") { _, member in
            // discarded: a member that cannot be read may have TLS
            let object: JSONObject? = (try? JSONParser.parse(member))?.object
            let urls: [String] = (object?["clientURLs"]?.array ?? []).compactMap(\.string)
            if object == nil || urls.contains(where: { $0.hasPrefix("https:") || $0.hasPrefix("unixs:") }) {
                hasClientTLS = true
            }
        }
        try file.forEach(in: "alarm") { alarm, _ in
            try alarm.forEachField(of: "an alarm") { field, type, _ in
                if field == 2, type == 1 { hasSpaceAlarm = true }
                if field == 2, type == 2 { hasCorruptionAlarm = true }
            }
        }
    }

    /// The leases with their granted TTLs, ascending by unsigned id.
    func leases() throws -> [(id: Int64, seconds: Int64)] {
        var leases: [(id: Int64, seconds: Int64)] = []
        try file.forEach(in: "lease") { key, value in
            var lease: (id: Int64, seconds: Int64) = (0, 0)
            let name: String = "lease \(String(key.bigEndian, radix: 16))"
            try value.forEachField(of: name) { field, number, _ in
                if field == 1 { lease.id = number }
                if field == 2 { lease.seconds = number }
            }
            guard key.count == 8, lease.id != 0, lease.id == Int64(bitPattern: key.bigEndian) else {
                throw ImportFailure.corrupt("\(name) has a different ID in its record")
            }
            leases.append(lease)
        }
        return leases
    }

    private mutating func readMeta(_ name: String, _ value: ArraySlice<UInt8>) throws(ImportFailure) {
        switch name {
        case "consistent_index": appliedIndex = value.bigEndian
        case "term": isAppliedIndexExact = true
        case "storageVersion": storageVersion = Array(value)
        case "scheduledCompactRev", "finishedCompactRev":
            guard value.count == 17, value.bigEndian <= Self.maximumRevision else {
                throw .corrupt("\(name) is not a revision")
            }
            compacted = max(compacted, Int64(value.bigEndian))
        default: break
        }
    }
}
