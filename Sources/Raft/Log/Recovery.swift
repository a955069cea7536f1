import Bytes

/// The result of reading a log directory.
public struct Recovery: Sendable {
    /// Ready for use once `repairs` are done.
    public var log: SegmentedLog
    public var lastPosition: LogPosition
    /// The highest commit index found, `lastPosition.index` at most.
    public var commitIndex: LogIndex
    /// Operations to be performed before the log is used: they cut a torn tail, remove files that never became segments, and make durable
    /// what was found. A crash between them changes nothing: the next recovery finds the same entries.
    public var repairs: [DiskOperation]
    /// The torn tail that is cut: an incomplete last batch, which was never acknowledged.
    public var tornTail: TornTail?

    public struct TornTail: Sendable, Equatable {
        public let path: String
        public let offset: UInt64
    }

    /// The newest valid snapshot in a directory, as far as the log needs to know it.
    public struct Snapshot: Sendable, Equatable {
        public let position: LogPosition
        public let isReceived: Bool
        /// The cluster id in the snapshot's configuration.
        public let clusterID: ClusterID

        public init(position: LogPosition, isReceived: Bool, clusterID: ClusterID) {
            invariant(position.index > 0 && clusterID != .none, "a snapshot holds the entry that made the cluster")
            self.position = position
            self.isReceived = isReceived
            self.clusterID = clusterID
        }
    }
}

/// The reason why a data directory cannot be used.
public enum RecoveryFailure: Error, CustomStringConvertible {
    /// The data is damaged; the program exits with status 65.
    case corruption(CorruptionError)
    /// The disk could not be read; the data may be intact.
    case disk(DiskReadFailure)
    /// A later release has written some of the data; the text says what, and what to do.
    case newer(String)

    public var description: String {
        switch self {
        case .corruption(let error): error.description
        case .disk(let error): error.description
        case .newer(let reason): reason
        }
    }

    /// Reads from a disk whose failures become ``disk(_:)``.
    public static func reading<Value>(
        _ read: @autoclosure () throws(DiskReadFailure) -> Value
    ) throws(RecoveryFailure) -> Value {
        do throws(DiskReadFailure) {
            return try read()
        } catch {
            throw .disk(error)
        }
    }
}

extension SegmentedLog {
    /// Reads the log in a directory image: the headers of the segments, which tell what is void, then all batches once.
    ///
    /// - Parameters:
    ///   - clusterID: what `FORMAT` says; `.none` when it names no cluster. It is written after the entry that makes the cluster,
    ///     so a crash may leave segments of a cluster it does not name yet: the segments tell then, and must agree. The other
    ///     way around, a named cluster without a segment is a log that was lost.
    ///   - snapshot: the newest one. The entries it holds are verified, as far as they are there, and not visited. The log goes on
    ///     where it ends; a log that does not, is void when the snapshot was received (a crash came before `reset`), and then the
    ///     repairs reset it. It is damage when the snapshot was made here, of entries that were durable.
    ///   - visit: gets the entries that are kept, in order, a batch at a time, with the highest commit index read so far, which is
    ///     never above the last entry visited. What a later batch of commit indexes tells is in `Recovery.commitIndex`.
    /// - Throws: damage that no crash explains, or a disk that does not read.
    /// - Complexity: O(bytes); memory for a few MiB of them, or for the largest batch.
    public static func recover(
        from image: some DirectoryImage, clusterID: ClusterID, settings: Settings, snapshot: Recovery.Snapshot? = nil,
        visit: (_ entries: [LogEntry], _ commitIndexKnown: LogIndex) -> Void
    ) throws(RecoveryFailure) -> Recovery {
        var reader = LogRecovery(image: image, clusterID: clusterID, settings: settings, snapshot: snapshot)
        return try reader.run(visit: visit)
    }
}
