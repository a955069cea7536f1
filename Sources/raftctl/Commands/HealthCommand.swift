import ArgumentParser
import Bytes
import Console

/// `raftctl health`: one line for monitoring, with the exit status of its plug-ins.
struct HealthCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "health", abstract: "Prints the cluster's health status in one line, for monitoring.",
        discussion: "Exit status 0 if healthy, 1 if degraded, 2 if critical, 3 if no node responds.")

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let health: ClusterHealth
        do throws(ToolFailure) {
            health = try client.health()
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
