import ArgumentParser
import Backups
import Console
import Export
import Replay
import Startup
import Storage

/// The error of a command: a line for stderr and an exit code.
struct ToolFailure: Error {
    let status: ExitCode
    let message: String

    init(_ message: String, _ status: ExitCode = .failure) {
        self.status = status
        self.message = message
    }

    /// Runs `body`. If it fails, prints the error and exits with its code.
    static func reported(_ body: () throws -> Void) throws {
        do {
            defer { StandardIO.endProgress() }
            try body()
        } catch let failure as ToolFailure {
            Console.complain(failure.message)
            throw failure.status
        } catch let failure as ExportFailure {
            Console.complain("\(failure)")
            throw failure.isDenial ? ToolExit.accessDenied : .failure
        } catch let failure as StartFailure where failure.status == .usage {
            throw ValidationError(failure.message)
        } catch let failure as DiskFailure where failure.isOutOfSpace && StagingFolder.isTemporary(failure.path) {
            Console.complain("\(failure). Free space there, or set TMPDIR to another directory")
            throw ExitCode.failure
        } catch let failure
            where failure is DiskFailure || failure is BackupFailure || failure is DamagedObject
            || failure is ReplayFailure || failure is StartFailure
        {
            Console.complain("\(failure)")
            throw ExitCode.failure
        }
    }
}

/// The exit codes of `raftctl` beyond success (0), failure (1) and usage (64).
enum ToolExit {
    static let keyAbsent = ExitCode(2)
    static let compareFailed = ExitCode(3)
    /// No node answers, or there is no leader.
    static let unavailable = ExitCode(69)
    /// It is unknown whether a write has happened.
    static let outcomeUnknown = ExitCode(75)
    /// The nodes do not accept the token, or it may not do this.
    static let accessDenied = ExitCode(77)
}
