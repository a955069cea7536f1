public import Raft

extension RandomID {
    /// A new id from the system's random generator.
    public static func random() -> RandomID {
        var system = SystemRandomNumberGenerator()
        // Never `.none`.
        return RandomID(high: system.next() | 1, low: system.next())
    }
}
