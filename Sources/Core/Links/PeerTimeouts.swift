public import Raft

/// The time without progress after which a connection to a peer is closed. The daemon and the simulator share it.
public struct PeerTimeouts: Sendable {
    /// Every limit grows by so many round trips of its connection.
    public static let roundTrips: UInt64 = 6
    /// The interval at which the progress of large transfers is sampled, in milliseconds.
    public static let sampleMilliseconds: UInt64 = 100
    /// The time that an operator's request may take at the leader, with a margin.
    public static let administrationMilliseconds: UInt64 = 15_000

    private let electionMilliseconds: UInt64
    private let requestMilliseconds: UInt64

    /// - Parameter requestMilliseconds: the time limit of a client's request.
    public init(_ settings: RaftSettings, requestMilliseconds: UInt64) {
        electionMilliseconds = settings.electionTimeoutMaxMilliseconds
        self.requestMilliseconds = requestMilliseconds
    }

    public func milliseconds(for channel: Channel) -> UInt64 {
        switch channel {
        case .control: electionMilliseconds
        // The response waits for a disk that may be slow.
        case .log: max(5_000, 4 * electionMilliseconds)
        case .propose, .proposeLarge, .read: requestMilliseconds
        // A chunk has to be transferred and written to a busy disk.
        case .bulk, .hold: 30_000
        case .check: max(1_000, electionMilliseconds)
        case .fetch: 15_000
        case .administration: Self.administrationMilliseconds
        }
    }
}
