import Bytes

/// The session logs that have a TTL, by deadline. Deadlines are ``LogClock`` times.
struct SessionDeadlines: Sendable {
    /// A key is the deadline (``KeyOrder/key(of:)``), then the name.
    private var order: OrderedMap<Bool> = OrderedMap()
    /// The earliest deadline. Stored, since the leader reads it in every turn.
    private(set) var first: UInt64?

    /// Changes a log's deadline; 0 stands for none.
    mutating func move(_ name: [UInt8], from old: UInt64, to new: UInt64) {
        guard old != new else { return }
        if old > 0 { order.remove(KeyOrder.key(of: old) + name) }
        if new > 0 { order.put(KeyOrder.key(of: new) + name, true) }
        first = order.keys(from: [], count: 1).first.map { KeyOrder.head(of: $0, from: 0) }
    }

    /// Calls `body` with each log, the earliest first, until it returns `false`.
    func forEach(_ body: (_ name: [UInt8], _ deadline: UInt64) -> Bool) {
        order.forEach { key, _ in body(Array(key.dropFirst(8)), KeyOrder.head(of: key, from: 0)) }
    }
}
