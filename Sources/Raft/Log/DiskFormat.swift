/// The version of the rules by which a log is applied, and of the entries that it may have.
///
/// A cluster's log starts in ``v2``, and an upgrade entry raises its format. Formats below ``oldestWritable`` are only
/// replayed. See docs/internals/disk-format.md.
public enum DiskFormat: UInt64, Sendable, Comparable, CaseIterable {
    case v2 = 2
    case v4 = 4
    case v5, v6, v7, v8, v9, v10, v11

    public static let newest = DiskFormat.v11
    /// The oldest format in which a cluster accepts writes, and the format of a new directory.
    public static let oldestWritable = DiskFormat.v10

    public static func < (left: DiskFormat, right: DiskFormat) -> Bool { left.rawValue < right.rawValue }
}
