import ArgumentParser
import Backups
import Bytes
import Console
import Glibc
import HTTP
import StateMachine
import Synchronization

/// `raftctl backup --follow`: runs a ``Shipper`` until the process is stopped.
struct ContinuousBackup {
    /// The least time between two errors in the log, and the longest between two checks of the schedule.
    private static let repeatNanoseconds: UInt64 = 60_000_000_000

    private let command: TakeBackupCommand
    private let intervalMilliseconds: UInt64
    private let backups: BackupProcess

    init(_ command: TakeBackupCommand) {
        self.command = command
        intervalMilliseconds = (command.interval?.seconds ?? 5) * 1000
        backups = BackupProcess(arguments: command.childArguments)
    }

    /// - Throws: only if the settings are invalid, the token is not accepted, or the last upload fails.
    func run() throws {
        var addresses: [Endpoint] = try command.cluster.addresses()
        let access: Access = try command.cluster.access()
        for address in addresses { try access.check(address) }
        let location: String = RepositoryDestination(try command.repository.open(mayCreate: true)).location
        let identity = Shipment(
            shipper: .random(in: 1..<1 << 53), host: hostName,
            location: Printable.clipped(location, toBytes: BackupState.maximumLocationBytes - 3),
            interval: intervalMilliseconds)
        let shipper = Shipper(identity, backups: backups, report: Console.complain)
        StopRequest.install()
        var reportedAt: UInt64?
        var wasDenied: Bool = false
        while true {
            let isLastAttempt: Bool = StopRequest.isMade
            do {
                // The token is read again, since it may have been rotated.
                return try command.withClient(of: addresses) { client in
                    // The members that were discovered stay known.
                    defer { addresses = client.endpoints }
                    try ship(with: shipper, from: client) {
                        wasDenied = false
                        if reportedAt.take() != nil { Console.complain("continuous backup works again") }
                    }
                }
            } catch {
                let failure: ToolFailure? = error as? ToolFailure
                if isLastAttempt || failure?.status == ToolExit.accessDenied && wasDenied { throw error }
                wasDenied = failure?.status == ToolExit.accessDenied
                if reportedAt.map({ Moment.now - $0 >= Self.repeatNanoseconds }) ?? true {
                    Console.complain("cannot ship the log, retrying: \(failure?.message ?? "\(error)")")
                    reportedAt = Moment.now
                }
            }
            wait(since: Moment.now) { usleep(UInt32($0 * 1000)) }
        }
    }

    /// Returns once it has shipped all that was written before a request to stop.
    private func ship(with shipper: Shipper, from client: ClusterClient, onSuccess: () -> Void) throws {
        let repository: Repository = try command.repository.open(mayCreate: true)
        client.logHeaders = [HTTPHeader("Raftd-Shipper", RequestTarget.percentEncoded(hostName.utf8))]
        var nextSchedule: UInt64 = 0
        while !StopRequest.isMade || shipper.shippedThrough != nil {
            let start: UInt64 = Moment.now
            let isLast: Bool = StopRequest.isMade
            backups.endpoints = client.endpoints
            let isDue: Bool = try shipper.step(from: client, to: repository, now: Moment.unixMilliseconds)
            StandardIO.endProgress()
            if isDue { continue }
            onSuccess()
            if isLast { break }
            if let every = command.every, shipper.isRestorable, !backups.isRunning, start >= nextSchedule {
                backups.start(adding: ["--every=\(every.seconds)"])
                nextSchedule = start + min(Self.repeatNanoseconds, every.seconds * 1_000_000_000)
            }
            wait(since: start, client.nodes.pause)
        }
        Console.complain(
            shipper.shippedThrough.map { "stopped: the log is shipped through revision \($0)" } ?? "stopped")
    }

    /// Until an interval has passed since `start`, or a stop is requested.
    /// - Parameter pause: takes milliseconds.
    private func wait(since start: UInt64, _ pause: (UInt64) -> Void) {
        while !StopRequest.isMade, case let elapsed = (Moment.now - start) / 1_000_000, elapsed < intervalMilliseconds {
            pause(min(200, intervalMilliseconds - elapsed))
        }
    }
}

/// SIGTERM or SIGINT. The process then has a few seconds for a last upload.
private enum StopRequest {
    private static let graceSeconds: UInt32 = 10
    private static let flag: Atomic<Bool> = Atomic(false)

    static var isMade: Bool { flag.load(ordering: .relaxed) }

    static func install() {
        // Initializes the flag, which a handler must not do.
        flag.store(false, ordering: .relaxed)
        signal(SIGALRM) { _ in _exit(1) }
        for number in [SIGTERM, SIGINT] {
            signal(number) { _ in
                if !StopRequest.flag.exchange(true, ordering: .relaxed) { alarm(StopRequest.graceSeconds) }
            }
        }
    }
}
