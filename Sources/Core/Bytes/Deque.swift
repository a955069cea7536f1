@_exported public import DequeModule

extension Deque {
    /// Removes and returns all elements. The queue keeps its capacity.
    @inlinable
    public mutating func takeAll() -> [Element] {
        var all: [Element] = []
        if !isEmpty { all.reserveCapacity(count) }
        while let element = popFirst() { all.append(element) }
        return all
    }
}
