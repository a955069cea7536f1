public import PeerProtocol
public import Raft

/// The requests of operators at this node, until they are answered.
///
/// The leader executes them. Any node accepts a request, forwards it, and asks the next leader if one fails. That is
/// safe because a repeated request changes nothing: a join or a transfer finds itself done, a leave is done when the
/// member is gone, and a replacement when the disk is.
public struct PendingAdminRequests: Sendable {
    /// The time that an operator waits for a request that a leader has taken.
    public static let timeoutMilliseconds: UInt64 = 10_000
    /// A leader answers other nodes earlier by this, so that its reason for a timeout arrives before theirs.
    public static let answerMarginMilliseconds: UInt64 = 1_000
    public static let maximumRequests = 64

    public var requests: [PendingAdminRequest] = []
    public private(set) var pauses = PauseRecord()
    private var nextNumber: UInt64 = 1

    public init() {}

    /// The number of the next message to a leader.
    public mutating func takeNumber() -> UInt64 {
        defer { nextNumber += 1 }
        return nextNumber
    }

    /// The place of the request that was forwarded in the message with this number.
    public func place(of number: UInt64) -> Int? {
        requests.firstIndex { if case .asked(number, _) = $0.state { true } else { false } }
    }

    public func place(ofID id: UInt64) -> Int? { requests.firstIndex { $0.id == id } }

    /// The process has resumed from a stall.
    public mutating func noteResumption(now: Instant) {
        pauses.noteResumption(now: now)
        for place in requests.indices { requests[place].hasStalled = true }
    }
}

extension AdminRefusal {
    /// The rejection of a request that may have waited through a stall of this node.
    public static func stalled(_ nodeID: String) -> AdminRefusal {
        AdminRefusal(
            code: .unavailable,
            message: "node \(nodeID) has just resumed from a stall, so the request may be outdated; send it again")
    }

    /// The rejection of a request whose client has closed at least its sending side.
    public static var disconnected: AdminRefusal {
        AdminRefusal(
            code: .unavailable,
            message: "the client has closed its side of the connection; keep it open until the response arrives")
    }
}
