import ArgumentParser
import Bytes
import Glibc
import HTTP

/// `raftctl lock`: runs a command that only one may run at a time.
struct LockCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "lock", abstract: "Runs a command while it holds a lease.",
        usage: "raftctl lock <lease> [<options>] -- <command> ...",
        discussion: """
            Waits until nobody else holds the lease, renews it while the command runs, and ends it then. Exit status: the command's; 3 if \
            the lease is not free in time, 75 if it was lost or could not be renewed. Then, and when this process is told to end or is \
            killed, all that the command has started gets SIGTERM, and SIGKILL before the lease ends, ten seconds later at the latest. What a \
            command leaves running when it ends by itself is named. The command finds the lease in RAFTCTL_LEASE as NAME;TOKEN: a write with \
            that in the header If-Lease is refused once the lease is lost.
            """)

    @Argument(help: "The lease, such as nightly-backup.")
    var lease: String

    @Option(
        help: ArgumentHelp(
            "How long the lease outlasts this process or its machine: seconds, or such as 2m.", valueName: "time"))
    var ttl: TimeSpan = TimeSpan(seconds: 15)

    @Option(
        help: ArgumentHelp(
            "Give up after this time: seconds, or such as 2m. Without it, wait indefinitely.", valueName: "time"))
    var wait: TimeSpan?

    @Option(help: ArgumentHelp("Who holds it, for the others to read. (default: host:pid)", valueName: "name"))
    var owner: String?

    @Argument(parsing: .postTerminator, help: "The command and its arguments, behind `--`.")
    var command: [String]

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard (5...86_400).contains(ttl.seconds) else { throw ValidationError("--ttl must be 5 to 86400 seconds") }
        guard !command.isEmpty else { throw ValidationError("there is no command: give it behind `--`") }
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
