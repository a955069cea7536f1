import Raft
public import StateMachine

/// The ids that stand in the text of an event stream.
public func eventIDs(_ text: [UInt8]) -> [String] {
    String(decoding: text, as: UTF8.self).split(separator: "\n").filter { $0.hasPrefix("id: ") }
        .map { String($0.dropFirst(4)) }
}

extension StateMachine {
    /// Applies the next entry, which is a put.
    public mutating func put(_ key: String, _ value: [UInt8]) {
        perform(.put(key: Array(key.utf8), value: value, condition: .none))
    }

    /// Applies the next entry.
    @discardableResult
    public mutating func perform(_ operation: Operation, timestamp: UInt64 = 1) -> Outcome? {
        let payload = Command.payload(timestamp: timestamp, commandBytes: Command(operation).encode())
        return apply(LogEntry(term: 1, index: lastApplied + 1, kind: .command, payload: payload))
    }
}
