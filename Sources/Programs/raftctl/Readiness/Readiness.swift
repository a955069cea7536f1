import Bytes

/// The backups, the shipped log and the last verification of one cluster in a repository.
struct RepositoryContents {
    /// The time, in Unix milliseconds, and the revision of each finished backup.
    let backups: [(time: UInt64, revision: UInt64)]
    /// The highest revision of the cluster's current chain that can be restored.
    let lastRevision: UInt64?
    /// Unix time in milliseconds; `nil` if the backups were never verified, or have failed since.
    let lastVerification: UInt64?
}

/// Judges whether a cluster is ready for production. What cannot be checked fails.
struct Readiness {
    /// The greatest age of a verification, in days.
    private static let verificationDays: UInt64 = 30
    private static let incompleteRemedy: String =
        "Check that the repository is the one in raftctl status. If it is, run raftctl backup"

    let health: ClusterHealth
    /// The response to `GET /v1/tokens`.
    let tokens: Result<JSONObject, ToolFailure>
    let repository: Result<RepositoryContents, ToolFailure>
    /// Unix time in milliseconds.
    let now: UInt64

    var findings: [Finding] {
        let members: MemberChecks = MemberChecks(health.members)
        let shipper: String? = backupState["continuous"]?.object?["host"]?.string
        let optional: [Finding?] = [members.missingVolumes, members.history, shipper.flatMap(members.loneShipper)]
        let groups: [[Finding]] = [
            [status, members.voters], members.security, [authentication], members.healing,
            [backups, continuousBackup, verification], members.agreement, members.timing, optional.compactMap(\.self),
        ]
        return Array(groups.joined())
    }

    private var status: Finding {
        let health: ClusterHealth = health.requiringAllMembers
        guard health.status != .healthy else { return .passed("health", health.verdict) }
        return .failed("health", health.verdict, remedy: health.cure ?? "Run raftctl status")
    }

    private var authentication: Finding {
        let document: JSONObject
        do throws(ToolFailure) {
            document = try tokens.get()
        } catch {
            let remedy: String =
                error.status == ToolExit.accessDenied
                ? "Retry with an administrator's token" : "Retry once the cluster is healthy"
            return .failed("tokens", "not checked: \(error.message)", remedy: remedy)
        }
        let listed: [JSONObject] = document["tokens"]?.array?.compactMap(\.object) ?? []
        guard document["closed"]?.bool ?? !listed.isEmpty else {
            return .failed(
                "tokens", "the cluster has no tokens",
                remedy:
                    "Run raftctl token create NAME --admin; if clients are running, see docs/operations/security.md first"
            )
        }
        let anonymous: JSONObject = listed.first { $0["name"]?.string == TokensCommand.anonymous } ?? JSONObject()
        let rules: [JSONValue] = (anonymous["write"]?.array ?? []) + (anonymous["read"]?.array ?? [])
        guard anonymous["admin"]?.bool != true, rules.allSatisfy({ $0.string == "metrics" }) else {
            return .failed(
                "tokens", "clients without a token have access to data",
                remedy: "Give every client a token, and run raftctl token revoke anonymous")
        }
        return .passed("tokens", "authentication is enabled")
    }

    private var backupState: JSONObject { health.document["backups"]?.object ?? JSONObject() }

    private var backups: Finding {
        let remedy: String = "Enable backups as docs/operations/backup.md shows"
        guard let time = backupState["last"]?.object?["time"]?.string else {
            return .failed("backups", "no backup was taken", remedy: remedy)
        }
        guard let interval = backupState["interval"]?.double else {
            return .failed("backups", "the last was at \(time), but none is scheduled", remedy: remedy)
        }
        guard backupState["overdue"]?.bool != true else {
            return .failed("backups", "overdue: the last was at \(time)", remedy: "See the log of raftd-backup")
        }
        if case .success(let contents) = repository, !isCurrent(contents, interval: interval) {
            return .failed(
                "backups", "the last was at \(time), but the repository has no recent one",
                remedy: Self.incompleteRemedy)
        }
        return .passed("backups", "every \(Printable.duration(seconds: interval)), the last at \(time)")
    }

    /// The last backup may have gone elsewhere, so one that is not overdue counts too.
    /// - Parameter interval: of the schedule, in seconds.
    private func isCurrent(_ contents: RepositoryContents, interval: Double) -> Bool {
        let revision: UInt64 = backupState["last"]?.object?["revision"]?.uint64 ?? .max
        return contents.backups.contains {
            $0.revision >= revision || Double(now - min(now, $0.time)) <= 2000 * interval
        }
    }

    private var continuousBackup: Finding {
        let check: String = "continuous-backup"
        guard let shipping = backupState["continuous"]?.object else {
            return .failed(
                check, "not running, so a restore loses all writes since the last backup",
                remedy: "Enable it as docs/operations/backup.md shows")
        }
        let remedy: String = "See the log of raftd-backup-follow"
        guard let time = shipping["restorable_through"]?.string, shipping["needs_backup"]?.bool != true else {
            return .failed(check, "waiting for a backup", remedy: "Run raftctl backup. \(remedy)")
        }
        guard shipping["lagging"]?.bool != true else {
            return .failed(check, "lagging: restorable only through \(time)", remedy: remedy)
        }
        if case .success(let contents) = repository, contents.lastRevision ?? 0 < shipping["revision"]?.uint64 ?? 1 {
            return .failed(
                check, "shipped through \(time), but the repository lacks a part of that log, or its backup",
                remedy: Self.incompleteRemedy)
        }
        return .passed(check, "restorable through \(time)")
    }

    private var verification: Finding {
        let check: String = "verification"
        let remedy: String = "Run raftctl verify with credentials that may write to the repository"
        switch repository.map(\.lastVerification) {
        case .failure(let failure):
            return .failed(
                check, "not checked: \(failure.message)",
                remedy: "Check --repo or RAFTCTL_REPO, and RCLONE_CONFIG")
        case .success(nil):
            return .failed(check, "the backups were never verified, or were found damaged", remedy: remedy)
        case .success(let time?):
            let message: String = "the backups were last verified at \(UTCTime.text(milliseconds: time))"
            guard now - min(now, time) > Self.verificationDays * 86_400_000 else { return .passed(check, message) }
            return .failed(check, "\(message), over \(Self.verificationDays) days ago", remedy: remedy)
        }
    }
}
