import ArgumentParser
import Bytes
import Glibc

/// `raftctl lock`: runs a command that only one may run at a time.
struct LockCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "lock", abstract: "Runs a command while holding a lease.",
        usage: "raftctl lock <lease> [<options>] -- <command> ...",
        discussion: """
            Waits to acquire the lease, renews it while the command runs, and then releases it. The command gets the \
            lease in RAFTCTL_LEASE as NAME;TOKEN. A write with that value in the If-Lease header is rejected once the \
            lease is lost.

            If the lease is lost or cannot be renewed, or if raftctl is terminated or killed, the command and all \
            processes that it started get SIGTERM. SIGKILL follows within 10 seconds, before the lease expires. \
            Processes that the command leaves running when it exits are reported.

            Exit status: that of the command; 3 if the lease was not acquired in time; 75 if it was lost or could not \
            be renewed.
            """)

    @Argument(help: "The lease, such as nightly-backup.")
    var lease: String

    @Option(
        help: ArgumentHelp(
            "How long the lease outlives a failure of this process or its machine, in seconds or with a unit, such as 2m.",
            valueName: "time"))
    var ttl: TimeSpan = TimeSpan(seconds: 15)

    @Option(
        help: ArgumentHelp(
            "How long to wait for the lease, in seconds or with a unit, such as 2m. Without it, wait indefinitely.",
            valueName: "time"))
    var wait: TimeSpan?

    @Option(help: ArgumentHelp("The owner name shown to other clients. (default: host:pid)", valueName: "name"))
    var owner: String?

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after `--`.")
    var command: [String]

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard (5...86_400).contains(ttl.seconds) else { throw ValidationError("--ttl must be 5 to 86400 seconds") }
        guard !command.isEmpty else { throw ValidationError("missing command: give it after `--`") }
    }

    func run(on client: ClusterClient) throws {
        let held = HeldLease(lease, ttl: Int(ttl.seconds), client)
        defer { held.release() }
        try held.acquire(owner: owner ?? LockCommand.thisProcess, wait: wait.map { Int($0.seconds) })
        setenv("RAFTCTL_LEASE", held.claim, 1)
        let status = try GuardedCommand(command, under: held, client.nodes).run()
        guard status == 0 else { throw ExitCode(status) }
    }

    private static var thisProcess: String {
        var name = [CChar](repeating: 0, count: 256)
        gethostname(&name, name.count - 1)
        return "\(String(decoding: name.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)):\(getpid())"
    }
}
