/// One disk operation as data: types such as `SegmentedLog` return it, the node performs it, the simulator may interrupt it.
/// Paths are relative to the data directory (`raft_log/00000001.segment`).
public enum DiskOperation: Sendable, Equatable {
    /// Makes a file (it must not exist) of mode 0600. Its name is durable only after `syncDirectory`.
    case create(path: String)
    /// Writes all of `bytes` at `offset`. A running node only appends to a segment, so zeros may be written behind them there.
    case write(path: String, offset: UInt64, bytes: [UInt8])
    /// Writes `count` zero bytes at `offset`, in slices.
    case writeZeros(path: String, offset: UInt64, count: UInt64)
    /// fdatasync.
    case sync(path: String)
    case truncate(path: String, size: UInt64)
    /// Gives a file a second name, which must be free; durable only after `syncDirectory`.
    case link(from: String, to: String)
    /// Atomic; durable only after `syncDirectory`.
    case rename(from: String, to: String)
    case remove(path: String)
    /// fsync of a directory; "" is the data directory itself.
    case syncDirectory(path: String)
}
