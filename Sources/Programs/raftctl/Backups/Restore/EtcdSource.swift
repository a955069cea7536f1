import Backups
import Bytes
import Console
import DataFiles
import EtcdImport
import Raft
import StateMachine
import Storage

/// A file of etcd as the source of a restore. Creating it runs all checks and prints the warnings.
struct EtcdSource: RestoreSource {
    /// The most items that one message lists.
    private static let maximumListed: Int = 100

    let suppliesContents: Bool = true
    let id: BackupID? = nil
    private let store: ImportedStore
    private let requiresTokens: Bool

    init(_ file: EtcdFile, options: ImportOptions, revisionBump: UInt64?) throws {
        var settings: ImportSettings = options.settings
        requiresTokens = settings.requiresTokens
        store = try file.withDatabase { database in
            try Self.check(database, in: file, options)
            settings.revisionBump = Int64(revisionBump ?? 0)
            // A dry run checks the history too, since the import of the member's db will keep it.
            if revisionBump ?? 0 == 0, try !Self.isCurrent(database, in: file, isVouchedFor: revisionBump == 0),
                !options.dryRun
            {
                settings.revisionBump = Int64(SuccessorCluster.defaultRevisionBump)
                Console.complain(
                    "etcd may have accepted later writes, so the revision is raised, and watchers must read their keys again. If it has not, --bump-revision 0 keeps the history"
                )
            }
            do {
                return try ImportedStore(database, settings: settings)
            } catch ImportFailure.obstacles(let obstacles) {
                Self.list(obstacles) { Self.describe($0, settings) }
                throw ToolFailure("nothing was imported from \(file.path)")
            }
        }
        Self.list(store.orphanedKeys) {
            "warning: the lease of key \(ShownText.shown($0, limit: 256)) does not exist. As in etcd, the key will not expire"
        }
        if store.isHistoryCut {
            Console.complain(
                "warning: the history before revision \(state.keyspace.oldestStart) exceeds --max-history-size and is compacted"
            )
        }
    }

    var state: StateMachine { store.state }

    func copyContents(_ body: (Chunk, [UInt8]) throws -> Void) -> [String] { [] }

    /// Prints the result.
    /// - Parameter node: `nil` for a dry run.
    func report(_ node: (path: String, cluster: ClusterID, id: String, address: String)?, as output: OutputFormat) {
        let keyspace: Keyspace = state.keyspace
        guard output == .table else {
            var object: JSONObject = JSONObject()
            object["path"] = node.map { .string($0.path) }
            object["cluster_id"] = node.map { .string($0.cluster.description) }
            object["keys"] = JSONValue(UInt64(state.count))
            object["leases"] = JSONValue(UInt64(store.leaseCount))
            object["etcd_revision"] = JSONValue(UInt64(keyspace.revision))
            object["compacted_revision"] = JSONValue(UInt64(keyspace.compacted))
            object["changes"] = JSONValue(UInt64(keyspace.changeCount))
            object["state_bytes"] = JSONValue(UInt64(state.contentBytes))
            object["authentication"] = .bool(requiresTokens)
            return Console.say(JSONValue.object(object).text)
        }
        Console.say(
            """
            \(node == nil ? "can import" : "imported") \(ShownText.count(state.count, "key")), \
            \(ShownText.count(store.leaseCount, "lease")) and \(ShownText.count(keyspace.changeCount, "change")) of \
            history at etcd revision \(keyspace.revision); the state size is \(Printable.size(UInt64(state.contentBytes)))
            """)
        guard let node else { return }
        let directory: String = PrivateFolder.parent(of: node.path)
        Console.say("start raftd with --node-id \(node.id) --advertise-addr \(node.address) --data-dir \(directory)")
        let condition: String = requiresTokens ? " and --cluster-ca, or add them with `raftctl join`" : ""
        Console.say("start the other nodes on empty directories, with --join \(node.address)\(condition)")
        if requiresTokens {
            Console.say(
                "authentication is enabled: run `raftctl token create` with --token-file \(node.path)/operator-token")
        }
    }

    private static func check(_ database: EtcdDatabase, in file: EtcdFile, _ options: ImportOptions) throws {
        if let version = database.storageVersion, !["3.5.", "3.6."].contains(where: { version.starts(with: $0.utf8) }) {
            throw ToolFailure(
                "\(file.path) has storage version \(ShownText.shown(version)): only files of etcd 3.4 to 3.6 can be imported"
            )
        }
        if database.hasCorruptionAlarm {
            throw ToolFailure(
                "\(file.path) has etcd's CORRUPT alarm: remove the corrupt member, run `etcdctl alarm disarm`, and try again"
            )
        }
        if database.isAuthenticationEnabled, options.authentication == nil {
            let users: String = database.users.prefix(maximumListed).map { ShownText.shown($0) }.joined(separator: ", ")
            throw ToolFailure(
                """
                \(file.path) has authentication enabled, and its roles and users (\(users)) cannot be imported. Give \
                --authentication on to reject all clients until you create tokens, or --authentication off to allow unauthenticated access
                """)
        }
        if database.hasClientTLS, options.authentication == nil {
            throw ToolFailure(
                """
                \(file.path) is of an etcd that serves clients over TLS, and does not show whether they need certificates. \
                Give --authentication on to reject all clients until you create tokens, or --authentication off to allow unauthenticated access
                """)
        }
        if database.hasSpaceAlarm { Console.complain("warning: etcd's NOSPACE alarm is not imported") }
    }

    /// False if nothing shows whether the file has all writes. The revisions of lost ones must not be used again.
    /// - Parameter isVouchedFor: true if the user says that it has them.
    /// - Throws: if it lacks some, or seems to.
    private static func isCurrent(_ database: EtcdDatabase, in file: EtcdFile, isVouchedFor: Bool) throws -> Bool {
        let remedy: String =
            "Start etcd and stop it with SIGTERM, use another member's db, or accept the loss with --bump-revision 1000000000"
        if database.file.hasDamagedMeta {
            throw ToolFailure("\(file.path) has a corrupt meta page, and may lack etcd's last writes. \(remedy)")
        }
        guard let log = try file.writeAheadLog(after: database.appliedIndex) else { return isVouchedFor }
        let missing: String = "\(ShownText.count(log.missingWriteCount, "write request")) of etcd's WAL"
        if log.hasCommittedWrites, database.isAppliedIndexExact {
            throw ToolFailure("\(file.path) lacks \(missing): etcd did not stop cleanly. \(remedy)")
        }
        guard log.missingWriteCount == 0 || isVouchedFor else {
            throw ToolFailure(
                """
                \(file.path) may lack \(missing). If etcd was stopped with SIGTERM, this member has acknowledged no \
                change for them: give --bump-revision 0. If it crashed or was killed: \(remedy)
                """)
        }
        return true
    }

    private static func list<Item>(_ items: [Item], _ describe: (Item) -> String) {
        for item in items.prefix(maximumListed) { Console.complain(describe(item)) }
        if items.count > maximumListed { Console.complain("and \(items.count - maximumListed) more") }
    }

    private static func describe(_ obstacle: ImportObstacle, _ settings: ImportSettings) -> String {
        func name(_ id: Int64) -> String { "lease \(String(id, radix: 16))" }
        switch obstacle {
        case .longKey(let key, let revision):
            let remedy: String =
                revision.map { "it was deleted at revision \($0), so compact etcd" } ?? "delete it and compact etcd"
            return
                "key \(ShownText.shown(key, limit: 256)) has \(key.count) bytes, more than \(ImportedState.maximumKeyCount): \(remedy)"
        case .largeValue(let key, let size):
            return
                "key \(ShownText.shown(key, limit: 256)) and its value have \(size) bytes, more than \(settings.maximumPairSize): raise --max-value-size here and on every node"
        case .crowdedLease(let id, let count):
            return "\(name(id)) has \(count) keys, more than \(EtcdLease.maximumKeys): move some to another lease"
        case .leaseTTL(let id, let seconds):
            return "\(name(id)) has a TTL of \(seconds) s, not 1 to \(EtcdLease.seconds.upperBound): revoke it"
        case .largeState(let size):
            return
                "the state size is \(size) bytes, more than \(settings.maximumStateSize): raise --max-state-size here and on every node"
        }
    }
}
