/// A revision of the Model Context Protocol, by its date.
public enum ProtocolRevision: String, CaseIterable, Sendable, Comparable {
    case november2024 = "2024-11-05"
    case march2025 = "2025-03-26"
    case june2025 = "2025-06-18"
    case november2025 = "2025-11-25"
    case july2026 = "2026-07-28"

    /// True if `initialize` negotiates the revision; with the others each request names it.
    public var hasHandshake: Bool { self < .july2026 }

    /// The revision to return for an `initialize` that asks for `requested`: the same if it has a handshake, else the newest that has one.
    public static func negotiated(_ requested: String) -> ProtocolRevision {
        guard let revision = ProtocolRevision(rawValue: requested), revision.hasHandshake else { return .november2025 }
        return revision
    }

    public static func < (left: ProtocolRevision, right: ProtocolRevision) -> Bool { left.rawValue < right.rawValue }
}
