import Bytes
public import Raft
public import StateMachine

/// A moment in a cluster's history.
public struct RestorePoint: Sendable, Equatable, CustomStringConvertible {
    public let revision: LogIndex
    /// Unix time in milliseconds.
    public let time: UInt64

    public init(revision: LogIndex, time: UInt64) {
        self.revision = revision
        self.time = time
    }

    public init(_ state: StateMachine) { self.init(revision: state.lastApplied, time: state.lastTimestamp) }

    public var description: String { "\(UTCTime.text(milliseconds: time)) (revision \(revision))" }
}

/// The moment at which a replay ends.
public enum ReplayGoal: Sendable, Equatable, CustomStringConvertible {
    /// After this entry.
    case revision(LogIndex)
    /// Before the first entry that is later than this Unix time in milliseconds.
    case time(UInt64)
    case latest

    /// True if the moment is not after it.
    public func includes(_ point: RestorePoint) -> Bool {
        switch self {
        case .revision(let revision): point.revision <= revision
        case .time(let time): point.time <= time
        case .latest: true
        }
    }

    public var description: String {
        switch self {
        case .revision(let revision): "revision \(revision)"
        case .time(let time): UTCTime.text(milliseconds: time)
        case .latest: "the latest moment"
        }
    }
}

/// An error of a replay: what happened, and what to do.
public struct ReplayFailure: Error, Equatable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }

    /// - Parameter last: the last moment that the log leads to.
    public init(_ reason: String, last: RestorePoint) {
        self.init("\(reason). The last restorable moment is \(last)")
    }
}
