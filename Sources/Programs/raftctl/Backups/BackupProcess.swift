import Backups
import Console
import Glibc
import Reactor
import Synchronization

/// Runs `raftctl backup` as a child process, so that the shipper neither waits for it nor takes its memory.
final class BackupProcess: BackupRunner {
    /// As for the scheduled job.
    private static let timeoutSeconds: Int = 6 * 3600

    /// The members that the shipper knows.
    var endpoints: [Endpoint] = []
    private let arguments: [String]
    private let isBusy: Atomic<Bool> = Atomic(false)
    private var thread: BackgroundThread?

    init(arguments: [String]) { self.arguments = arguments }

    var isRunning: Bool { isBusy.load(ordering: .acquiring) }

    func start() { start(adding: []) }

    func start(adding options: [String]) {
        let options: [String] =
            options + endpoints.map { "--endpoints=\($0.usesTLS ? "https" : "http")://\($0.address)" }
        thread.take()?.join()
        isBusy.store(true, ordering: .releasing)
        do {
            thread = try BackgroundThread { [self] in
                run(options)
                isBusy.store(false, ordering: .releasing)
            }
        } catch {
            isBusy.store(false, ordering: .releasing)
            Console.complain("cannot take a backup: \(error.message)")
        }
    }

    private func run(_ options: [String]) {
        do {
            let child = try ChildProcess(["/proc/self/exe", "backup"] + arguments + options)
            let end = child.wait(stallSeconds: Self.timeoutSeconds, totalSeconds: Self.timeoutSeconds) { line in
                Console.complain("backup: \(String(decoding: line, as: UTF8.self))")
                return true
            }
            if !child.output.starts(with: "skipped".utf8) {
                Console.note(String(decoding: child.output, as: UTF8.self))
            }
            if end != .exited(0) { Console.complain("the backup failed, and will be retried") }
        } catch {
            Console.complain("cannot take a backup: \(String(cString: strerror(error.code)))")
        }
    }
}

extension TakeBackupCommand {
    /// The options of a single backup with the same settings.
    var childArguments: [String] {
        let values: KeyValuePairs<String, String?> = [
            "repo": repository.repo, "stall-timeout": repository.rclone.stallTimeout?.description,
            "keep-last": retention.keepLast?.description, "keep-days": retention.keepDays?.description,
            "timeout": cluster.timeout.description, "ca": cluster.authorityPath,
            "token-file": cluster.tokenFile,
        ]
        let flags: KeyValuePairs<String, Bool> = [
            "insecure": cluster.security.insecure, "allow-missing-contents": allowMissingContents,
            "wait-for-copies": true,
        ]
        return values.compactMap { name, value in value.map { "--\(name)=\($0)" } }
            + flags.filter(\.value).map { "--\($0.key)" }
    }
}
