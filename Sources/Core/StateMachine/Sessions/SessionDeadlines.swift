import Bytes

/// The session logs that have a TTL, by deadline. Deadlines are ``LogClock`` times.
///
/// Every write postpones its log's deadline, so logs are reordered lazily. Nodes may differ in when they do that, but
/// not in the order of ``forEach(_:)``.
struct SessionDeadlines: Sendable {
    /// Bounds the work of ``reorder()`` to about a millisecond.
    static let maximumPostponed: Int = 1024

    /// A key is the deadline (``KeyOrder/key(of:)``), then the name.
    private var order: OrderedMap<Bool> = OrderedMap()
    /// The logs that `order` lists under an earlier deadline than their current one.
    private var postponed: OrderedMap<(listed: UInt64, current: UInt64)> = OrderedMap()
    /// No deadline is earlier; exact after ``reorder()``. Stored, since the leader reads it in every turn.
    private(set) var first: UInt64?

    /// Changes a log's deadline; 0 stands for none.
    mutating func move(_ name: [UInt8], from old: UInt64, to new: UInt64) {
        guard old != new else { return }
        guard old > 0, new > old else {
            relist(name, from: postponed.remove(name)?.listed ?? old, to: new)
            return findFirst()
        }
        if postponed.update(name, { $0.current = new }) == nil { postponed.put(name, (listed: old, current: new)) }
        if postponed.count > Self.maximumPostponed { reorder() }
    }

    /// Lists every log under its current deadline.
    mutating func reorder() {
        guard postponed.count > 0 else { return }
        let moves = postponed
        postponed = OrderedMap()
        moves.forEach { name, deadline in
            relist(name, from: deadline.listed, to: deadline.current)
            return true
        }
        findFirst()
    }

    /// Calls `body` with each log, the earliest first, until it returns `false`.
    func forEach(_ body: (_ name: [UInt8], _ deadline: UInt64) -> Bool) {
        var exact = self
        exact.reorder()
        exact.order.forEach { key, _ in body(Array(key.dropFirst(8)), KeyOrder.head(of: key, from: 0)) }
    }

    private mutating func relist(_ name: [UInt8], from old: UInt64, to new: UInt64) {
        if old > 0 { order.remove(KeyOrder.key(of: old) + name) }
        if new > 0 { order.put(KeyOrder.key(of: new) + name, true) }
    }

    private mutating func findFirst() {
        first = order.keys(from: [], count: 1).first.map { KeyOrder.head(of: $0, from: 0) }
    }
}
