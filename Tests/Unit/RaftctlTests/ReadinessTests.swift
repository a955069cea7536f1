import Bytes
import Testing

@testable import raftctl

@Suite struct ReadinessTests {
    private static let now = UTCTime.milliseconds("2026-12-24T18:00:00Z")!
    private static let tokens =
        #"{"closed": true, "tokens": [{"name": "anonymous", "read": ["metrics"], "write": []}]}"#
    private static let backups = """
        {"last": {"time": "2026-12-24T17:30:00Z", "revision": 7}, "interval": 3600, "overdue": false,
         "continuous": {"restorable_through": "2026-12-24T17:59:58Z", "needs_backup": false, "lagging": false}}
        """

    private static func member(_ name: String) -> String {
        """
        {"node_id": "\(name)", "role": "follower", "version": "0.7.0", "sync_p99": 0.004, "round_trip": 0.04,
         "time": "2026-12-24T18:00:00.000Z",
         "setup": {"cluster_tls": true, "plain_client_port": false, "rejoins": true, "replaces_disks": true,
          "temporary_data": false, "limits": {"max-value-size": 1024, "election-timeout-min": 300}}}
        """
    }

    /// The failures of a ready cluster after a replacement in db3's row, the backups and the tokens.
    private func failures(
        replacing old: String = "absent", with new: String = "", verified: UInt64? = now, more: [String] = [],
        stored: [(time: UInt64, revision: UInt64)] = [(now, 7)]
    ) throws -> [Finding] {
        let members = [Self.member("db1"), Self.member("db2"), Self.member("db3").replacing(old, with: new)] + more
        let health = """
            {"status": "healthy", "verdict": "Healthy.", "members": [\(members.joined(separator: ","))],
             "backups": \(Self.backups.replacing(old, with: new))}
            """
        return Readiness(
            health: ClusterHealth(document: try #require(JSONObject(reading: Array(health.utf8)))),
            tokens: .success(try #require(JSONObject(reading: Array(Self.tokens.replacing(old, with: new).utf8)))),
            repository: .success(
                RepositoryContents(backups: stored, lastRevision: stored.last?.revision, lastVerification: verified)),
            now: Self.now
        ).findings.filter { $0.remedy != nil }
    }

    private static let gaps: [[String]] = [
        [#""cluster_tls": true"#, #""cluster_tls": false"#, "cluster-tls", "on db3"],
        [#"_port": false"#, #"_port": true"#, "client-tls", "on db3"],
        [#""rejoins": true"#, #""rejoins": false"#, "rejoining", "on db3"],
        [#"_disks": true"#, #"_disks": false"#, "replacement", "on db3"],
        [#"_data": false"#, #"_data": true"#, "data-directory", "on db3"],
        ["follower", "learner", "voters", "2 voters"],
        ["0.7.0", "0.7.1", "versions", "0.7.0 on db1, db2; 0.7.1 on db3"],
        ["0.7.0", "0.10.0", "versions", "0.7.0 on db1, db2; 0.10.0 on db3"],
        ["1024", "2048", "limits", "max-value-size is 1024 on db1, db2; 2048 on db3"],
        [#""max-value-size": 1024,"#, "", "limits", "unset on db3"],
        ["0.004", "0.2", "fsync", "on db3"],
        ["0.04", "0.151", "round-trips", "to db3"],
        ["18:00:00.000", "18:00:01.400", "clocks", "the clock of db3"],
        ["18:00:00.000", "17:59:58.600", "clocks", "ahead of that of db3"],
        [#""closed": true"#, #""closed": false"#, "tokens", "no tokens"],
        ["metrics", "kv/*", "tokens", "without a token"],
        ["3600", "null", "backups", "none is scheduled"],
        [#""overdue": false"#, #""overdue": true"#, "backups", "overdue"],
        [#""last""#, #""other""#, "backups", "no backup"],
        [#""continuous""#, #""other""#, "continuous-backup", "not running"],
        [#""lagging": false"#, #""lagging": true"#, "continuous-backup", "lagging"],
        [#"_backup": false"#, #"_backup": true"#, "continuous-backup", "waiting"],
    ]

    @Test(arguments: gaps) func eachGapFailsItsOwnCheck(gap: [String]) throws {
        let found = try failures(replacing: gap[0], with: gap[1])
        #expect(found.map(\.check) == [gap[2]])
        #expect(found.first?.message.contains(gap[3]) == true)
    }

    @Test func valuesAtTheLimitsPass() throws {
        for (old, new) in [("0.004", "0.1"), ("0.04", "0.15"), ("18:00:00.000", "18:00:01.300")] {
            #expect(try failures(replacing: old, with: new, verified: Self.now - 30 * 86_400_000).isEmpty)
        }
    }

    @Test func anOldVerificationAndAFourthVoterFail() throws {
        for time in [nil, Self.now - 31 * 86_400_000] {
            #expect(try failures(verified: time).map(\.check) == ["verification"])
        }
        #expect(try failures(more: [Self.member("db4")]).map(\.check) == ["voters"])
    }

    @Test func theRepositoryMustHaveTheLastBackupOrARecentOne() throws {
        let overdue = Self.now - 7_200_001
        #expect(try failures(stored: []).map(\.check) == ["backups", "continuous-backup"])
        #expect(try failures(stored: [(overdue, 6)]).map(\.check) == ["backups"])
        #expect(try failures(stored: [(overdue, 7)]).isEmpty)
        #expect(try failures(stored: [(overdue + 1, 6)]).isEmpty)
    }

    @Test func aMemberThatReportsNoSettingsPassesNoCheckOfThem() throws {
        let found = try failures(replacing: #""setup""#, with: #""other""#)
        #expect(found.count == 7 && found.allSatisfy { $0.message == "not checked on db3" })
    }
}
