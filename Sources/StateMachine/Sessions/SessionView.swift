/// A session log as a stream reads it. Keep it for one step only: while it exists, an append copies the last chunk.
public struct SessionView {
    /// The approximate size of an entry's JSON beside its stored bytes.
    private static let entryOverhead: Int = 64

    let log: SessionLog
    public let isWriterLost: Bool

    public var indexes: Range<UInt64> { log.indexes }
    public var epoch: UInt64 { log.header?.epoch ?? SessionHeader.implied.epoch }
    public var closure: SessionClosure? { log.status.closure }

    /// The entries from `start` on that fit into `maxBytes`, and at least one if there is any.
    public func page(from start: UInt64, maxBytes: Int) -> Range<UInt64> {
        var fill = PageFill(limit: .max, maxBytes: maxBytes)
        var end = start
        log.forEach(from: start) { index, encoded in
            guard fill.admits(encoded.count + Self.entryOverhead) else { return false }
            end = index + 1
            return true
        }
        return start..<end
    }

    /// The entry shares its texts with the log.
    /// - Precondition: `index` is among ``indexes``.
    public subscript(index: UInt64) -> LoggedSessionEntry { log.entry(at: index) }
}
