public import StateMachine
import TLS

/// A snapshot that was received whole and verified.
public struct ReceivedSnapshot: Sendable {
    public let outline: SnapshotOutline
    /// The time at which it was taken, in Unix milliseconds.
    public let time: UInt64
    public let size: UInt64
    let digest: [UInt8]
    /// The bytes that were not written yet, since a contents marker may have to precede them.
    public let endFrame: [UInt8]
}

/// Verifies a snapshot while it writes all but the end frame to a sink.
public final class SnapshotReceiver {
    public private(set) var size: UInt64 = 0
    private let sink: any ByteSink
    private let hasher: SHA256.Hasher = SHA256.Hasher()
    private var scanner: SnapshotScanner = SnapshotScanner()
    private var tail: [UInt8] = []

    public init(_ sink: any ByteSink) throws {
        self.sink = sink
        try sink.clear()
    }

    public func add(_ bytes: [UInt8]) throws {
        do { try scanner.add(bytes[...]) } catch { throw SnapshotReceiver.failure(error) }
        hasher.add(bytes)
        size += UInt64(bytes.count)
        var ready: [UInt8] = tail + bytes
        tail = Array(ready.suffix(BackupFraming.endFrameSize))
        ready.removeLast(tail.count)
        if !ready.isEmpty { try sink.append(ready) }
    }

    /// - Parameter time: when the snapshot was taken, in Unix milliseconds.
    public func finish(time: UInt64) throws -> ReceivedSnapshot {
        let outline: SnapshotOutline
        do { outline = try scanner.finish() } catch { throw SnapshotReceiver.failure(error) }
        return ReceivedSnapshot(outline: outline, time: time, size: size, digest: hasher.finish(), endFrame: tail)
    }

    private static func failure(_ failure: SnapshotFailure) -> BackupFailure {
        BackupFailure("invalid backup: \(failure)")
    }
}
