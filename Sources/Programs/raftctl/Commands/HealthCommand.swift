import ArgumentParser
import Backups
import Bytes
import Console
import Glibc
import HTTP
import Raft
import StateMachine

/// `raftctl health`: one line for monitoring, with the exit status of its plug-ins.
struct HealthCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "health", abstract: "Prints the cluster's health status in one line, for monitoring.",
        discussion: """
            Exit status 0 if healthy, 1 if degraded, 2 if critical, 3 if no node responds. With --production, a \
            failed check also gives 1, and --wait waits until all checks pass.
            """)

    private static let pollMicroseconds: UInt32 = 200_000
    /// Longer than a node caches its health status, so that the result is newer than the command.
    private static let stableNanoseconds: UInt64 = 600_000_000

    @Option(
        help: ArgumentHelp(
            "Wait up to this long, such as 60s, until the cluster is healthy and every member responds. Retries all errors, and rereads the token file.",
            valueName: "time"))
    var wait: TimeSpan?

    @Flag(
        help:
            "Check that the cluster is ready for production, and print a remedy for each gap. Needs an administrator's token and the backup repository."
    )
    var production: Bool = false

    @OptionGroup var repository: RepositoryOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard production || repository.repo == nil else { throw ValidationError("--repo needs --production") }
        guard (1...86_400).contains(wait?.seconds ?? 1) else {
            throw ValidationError("--wait must be 1 second to 24 hours")
        }
    }

    func run() throws {
        let addresses: [Endpoint] = try cluster.addresses()
        try ToolFailure.reported {
            guard let wait else { return try withClient(of: addresses, run(on:)) }
            try waitUntilHealthy(addresses, for: wait)
        }
    }

    func run(on client: ClusterClient) throws {
        let result: Result<ClusterHealth, ToolFailure> = Result { () throws(ToolFailure) in try client.health() }
        try report(result, findings(of: result, on: client))
    }

    private func waitUntilHealthy(_ addresses: [Endpoint], for wait: TimeSpan) throws {
        let deadline: UInt64 = Moment.now + wait.seconds * 1_000_000_000
        var healthySince: UInt64?
        while true {
            let start: UInt64 = Moment.now
            let result: Result<ClusterHealth, ToolFailure> = try poll(addresses).map(\.requiringAllMembers)
            if case .success(let health) = result, health.status == .healthy {
                if let since = healthySince, start - since >= HealthCommand.stableNanoseconds {
                    let findings: [Finding]? = try findings(of: result, at: addresses)
                    if findings?.isReady != false || Moment.now >= deadline { return try report(result, findings) }
                    healthySince = nil
                }
                healthySince = healthySince ?? Moment.now
            } else if Moment.now >= deadline {
                // The JSON output has no reason.
                let reason: String =
                    if case .success(let health) = result, cluster.output == .json { ": \(health.verdict)" } else { "" }
                Console.complain("the cluster did not become healthy within \(wait)\(reason)")
                return try report(result, findings(of: result, at: addresses))
            } else {
                healthySince = nil
            }
            usleep(HealthCommand.pollMicroseconds)
        }
    }

    private func findings(of result: Result<ClusterHealth, ToolFailure>, at addresses: [Endpoint]) throws -> [Finding]?
    {
        guard production, case .success = result else { return nil }
        return try withClient(of: addresses) { findings(of: result, on: $0) }
    }

    /// `nil` without `--production`, or without a health status.
    private func findings(of result: Result<ClusterHealth, ToolFailure>, on client: ClusterClient) -> [Finding]? {
        guard production, case .success(let health) = result else { return nil }
        let tokens: Result<JSONObject, ToolFailure> = Result { () throws(ToolFailure) in
            try client.send(HTTPClientRequest(.get, "/v1/tokens"), to: .cluster, effect: .none).document()
        }
        let stored: Result<RepositoryContents, ToolFailure> = Result { try contents(of: health, on: client) }
            .mapError { $0 as? ToolFailure ?? ToolFailure("\($0)") }
        return Readiness(health: health, tokens: tokens, repository: stored, now: Moment.unixMilliseconds).findings
    }

    private func contents(of health: ClusterHealth, on client: ClusterClient) throws -> RepositoryContents {
        guard let id = health.document["cluster_id"]?.string.flatMap(ClusterID.init(hex:)) else {
            return RepositoryContents(backups: [], lastRevision: nil, lastVerification: nil)
        }
        let opened: Repository = try repository.open()
        let inventory: Inventory = try opened.inventory(of: id)
        // discarded: without an administrator's token, the newest backup stands for the cluster
        let chain: UInt64? = (try? client.head())?.shipping?.latest.chain ?? inventory.backups.last?.manifest?.chain
        return RepositoryContents(
            backups: inventory.backups.map { ($0.id.time, $0.id.revision) },
            lastRevision: inventory.lastRevision(of: chain),
            lastVerification: try opened.lastVerification(of: id))
    }

    /// Uses a new client each time, since the token's file may appear or change.
    private func poll(_ addresses: [Endpoint]) throws -> Result<ClusterHealth, ToolFailure> {
        do {
            return try withClient(of: addresses) { $0.pollHealth() }
        } catch let failure as ToolFailure {
            return .failure(failure)
        }
    }

    /// Prints the result, and throws the exit status unless the cluster is healthy.
    private func report(_ result: Result<ClusterHealth, ToolFailure>, _ findings: [Finding]?) throws {
        let health: ClusterHealth
        do throws(ToolFailure) {
            health = try result.get()
        } catch {
            let document: JSONValue = ["status": "unknown", "error": .string(error.message)]
            Console.say(cluster.output == .json ? document.text : "UNKNOWN: \(error.message)")
            throw ExitCode(3)
        }
        if let findings {
            let document: JSONValue = [
                "status": .string(health.status.rawValue), "ready": .bool(findings.isReady),
                "checks": findings.document,
            ]
            Console.say(cluster.output == .json ? document.text : findings.text)
        } else if cluster.output == .json {
            Console.say(#"{"status":"\#(health.status.rawValue)"}"#)
        } else {
            let cure = health.cure.map { " \($0)" } ?? ""
            let silent = health.members.count { $0["role"]?.string == "silent" }
            let lag = health.members.compactMap { $0["lag"]?.uint64 }.max() ?? 0
            Console.say(
                """
                \(health.verdict)\(cure) | members=\(health.members.count) silent=\(silent) \
                fault_tolerance=\(health.number("fault_tolerance")) lag=\(lag)
                """)
        }
        switch health.status {
        case .healthy: if findings?.isReady == false { throw ExitCode(1) }
        case .degraded: throw ExitCode(1)
        case .critical: throw ExitCode(2)
        }
    }
}
