import Raft
import Replay

/// The log objects of one cluster.
struct LogListing: Sendable {
    /// The most segments, and the most of their bytes, that are downloaded together.
    private static let window: (count: Int, bytes: UInt64) = (1000, 32 << 20)

    /// A chain ends before its fork.
    var shipped: ShippedLog = ShippedLog()
    /// May include other objects of the folder.
    var sizes: Listing = [:]
    /// At least the newest of each chain.
    var lists: [SegmentList] = []
    /// By chain, a revision that two segments have with different entries.
    var forks: [UInt64: LogIndex] = [:]

    /// The first of these segments that fit into one download.
    func window(of segments: some Sequence<SegmentName>) -> [SegmentName] {
        var bytes: UInt64 = 0
        return segments.prefix(Self.window.count).prefix { name in
            defer { bytes += sizes["\(name)"] ?? 0 }
            return bytes < Self.window.bytes
        }
    }
}
