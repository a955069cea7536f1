import ArgumentParser
import Bytes
import Console
import Glibc

/// `raftctl health`: one line for monitoring, with the exit status of its plug-ins.
struct HealthCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "health", abstract: "Prints the cluster's health status in one line, for monitoring.",
        discussion: "Exit status 0 if healthy, 1 if degraded, 2 if critical, 3 if no node responds.")

    private static let pollMicroseconds: UInt32 = 200_000
    /// Longer than a node caches its health status, so that the result is newer than the command.
    private static let stableNanoseconds: UInt64 = 600_000_000

    @Option(
        help: ArgumentHelp(
            "Wait up to this long, such as 60s, until the cluster is healthy and every member responds. Retries all errors, and rereads the token file.",
            valueName: "time"))
    var wait: TimeSpan?

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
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
        try report(Result { () throws(ToolFailure) in try client.health() })
    }

    private func waitUntilHealthy(_ addresses: [Endpoint], for wait: TimeSpan) throws {
        let deadline: UInt64 = Moment.now + wait.seconds * 1_000_000_000
        var healthySince: UInt64?
        while true {
            let start: UInt64 = Moment.now
            let result: Result<ClusterHealth, ToolFailure> = try poll(addresses).map(\.requiringAllMembers)
            if case .success(let health) = result, health.status == .healthy {
                if let healthySince, start - healthySince >= HealthCommand.stableNanoseconds {
                    return try report(result)
                }
                healthySince = healthySince ?? Moment.now
            } else if Moment.now >= deadline {
                // The JSON output has no reason.
                let reason: String =
                    if case .success(let health) = result, cluster.output == .json { ": \(health.verdict)" } else { "" }
                Console.complain("the cluster did not become healthy within \(wait)\(reason)")
                return try report(result)
            } else {
                healthySince = nil
            }
            usleep(HealthCommand.pollMicroseconds)
        }
    }

    /// Uses a new client each time, since a node that starts writes a new operator-token.
    private func poll(_ addresses: [Endpoint]) throws -> Result<ClusterHealth, ToolFailure> {
        do {
            return try withClient(of: addresses) { $0.pollHealth() }
        } catch let failure as ToolFailure {
            return .failure(failure)
        }
    }

    /// Prints the result, and throws the exit status unless the cluster is healthy.
    private func report(_ result: Result<ClusterHealth, ToolFailure>) throws {
        let health: ClusterHealth
        do throws(ToolFailure) {
            health = try result.get()
        } catch {
            Console.say("UNKNOWN: \(error.message)")
            throw ExitCode(3)
        }
        if cluster.output == .json {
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
        case .healthy: break
        case .degraded: throw ExitCode(1)
        case .critical: throw ExitCode(2)
        }
    }
}
