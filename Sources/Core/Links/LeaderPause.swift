public import Raft

/// The pause after a leader did not answer: the same leader is asked again after a while, another one at once.
public struct LeaderPause {
    public private(set) var end: Instant?
    private var leader: InstanceID?

    public init() {}

    public mutating func begin(for leader: InstanceID?, until end: Instant) {
        self.leader = leader
        self.end = end
    }

    /// Ends the pause if it is over, or if `leader` is another than the one that did not answer.
    /// - Returns: false while the pause lasts
    public mutating func finish(for leader: InstanceID, now: Instant) -> Bool {
        guard let end else { return true }
        guard self.leader != leader || now >= end else { return false }
        self.end = nil
        return true
    }
}
