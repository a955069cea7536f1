import Bytes

/// The names under which a command takes effect only once.
public struct CommandName: Sendable {
    fileprivate let requestID: RequestID?
    fileprivate let key: IdempotencyKey?

    public init(_ command: Command) { (requestID, key) = (command.requestID, command.idempotencyKey) }

    /// Reads the names of an encoded command, without its operation. Malformed bytes have none.
    public init(encoded bytes: [UInt8]) {
        var reader: ByteReader = ByteReader(bytes)
        // discarded: a malformed command is reported when it is applied
        let header: Command.Header? = try? Command.readHeader(from: &reader)
        (requestID, key) = (header?.requestID, header?.idempotencyKey)
    }

    /// False for a command that is never retried.
    public var isPresent: Bool { requestID != nil || key != nil }

    /// True if both are attempts at the same request.
    public func matches(_ other: CommandName) -> Bool {
        requestID != nil && requestID == other.requestID
            || key != nil && key?.fingerprint == other.key?.fingerprint && key?.scope == other.key?.scope
    }
}

extension StateMachine {
    /// The outcome that a retry would have, if logging it would change nothing.
    /// - Parameters:
    ///   - wallClock: Unix time in milliseconds. An idle state does not expire keys, so only recent ones count.
    ///   - operation: is evaluated only for a retry.
    public func recordedOutcome(of name: CommandName, wallClock: UInt64, operation: () -> Operation?) -> Outcome? {
        var outcome: Outcome? = name.requestID.flatMap(retries.outcome)
        if outcome == nil, let key = name.key {
            let now: UInt64 = clock.now + wallClock - min(wallClock, lastTimestamp)
            outcome = idempotencyTable.recentOutcome(of: key, at: now)
        }
        switch outcome {
        // Their retries have work to do.
        case nil, .lease, .token, .contents: return nil
        default: if case .underLease(_, ends: true, _) = operation() { return nil } else { return outcome }
        }
    }
}
