import Bytes

/// The latest timestamp of any entry, from disk format 9 on. A changed log is listed under this time, so it comes first
/// also after the leader's clock has stepped back.
struct ChangeOrder: Sendable, Equatable {
    /// In Unix milliseconds; 0 before disk format 9.
    private(set) var latest: UInt64 = 0

    mutating func advance(to timestamp: UInt64) { latest = max(latest, timestamp) }

    /// The milliseconds by which the list is ahead of a timestamp.
    func lead(over timestamp: UInt64) -> UInt64 { max(latest, timestamp) - timestamp }

    var hash: StateHash {
        guard latest > 0 else { return .zero }
        var hasher = ElementHasher(.changeOrder)
        hasher.add(latest)
        return hasher.finish()
    }

    /// The only item in a snapshot: the time (u64), unless it is 0.
    func encode(into writer: inout ByteWriter) {
        if latest > 0 { writer.append(latest) }
    }
}
