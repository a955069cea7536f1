public import Raft
public import Storage

/// The exit status of the daemon, after `sysexits.h`.
public enum ExitStatus: Int32, Sendable {
    case success = 0
    /// A failure at the start or later.
    case failure = 1
    /// An invalid flag or value.
    case usage = 64
    /// Damaged data on disk that a crash cannot have caused.
    case corruption = 65
    /// An invalid configuration file.
    case configuration = 78
}

/// The reason why the daemon does not start: one line with the error and its remedy.
public struct StartFailure: Error, Sendable, Equatable, CustomStringConvertible {
    public let message: String
    public let status: ExitStatus

    public init(_ message: String, status: ExitStatus = .failure) {
        self.message = message
        self.status = status
    }

    public var description: String { message }
}

extension DiskFailure {
    /// Runs a step of the start.
    /// - Throws: a disk failure as a `StartFailure`.
    public static func atStart<Answer>(_ step: () throws(DiskFailure) -> Answer) throws(StartFailure) -> Answer {
        try Result(catching: step).mapError(\.startFailure).get()
    }

    /// The failure as a reason not to start.
    public var startFailure: StartFailure {
        let cure =
            isOutOfSpace ? "free up disk space" : "check the disk and the permissions, or choose another --data-dir"
        return StartFailure("\(description): \(cure)")
    }
}

extension RecoveryFailure {
    /// The failure as a reason not to start.
    public func startFailure(in directory: String) -> StartFailure {
        switch self {
        case .corruption(let corruption):
            StartFailure(
                """
                \(directory)/\(corruption). The node does not start on corrupt data: move the directory away, start \
                the node again and run raftctl replace for it against another node; for a standalone node, restore a \
                backup (raftctl restore). Never put an older copy of the directory in its place: the node would \
                forget votes and acknowledged writes
                """,
                status: .corruption)
        case .disk(let failure):
            StartFailure("\(failure): fix the disk, then start again")
        case .newer(let reason): StartFailure("\(directory): \(reason)")
        }
    }
}

extension DirectoryLock {
    /// - Parameter waitMilliseconds: how long to wait for another process to release the lock.
    /// - Throws: if another process holds it; exit 1.
    static func atStart(
        directory: String, root: OpenFile, waitMilliseconds: UInt64, remedy: String
    ) throws(StartFailure) -> DirectoryLock {
        do throws(Failure) {
            return try DirectoryLock(directory: directory, root: root, waitMilliseconds: waitMilliseconds)
        } catch {
            switch error {
            case .disk(let failure): throw failure.startFailure
            case .held(let holder):
                throw StartFailure("\(directory) is in use by \(holder): \(remedy)")
            }
        }
    }
}
