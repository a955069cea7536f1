extension Array {
    /// The first index whose element satisfies `isAfter`; `count` if there is none.
    /// - Precondition: all elements that satisfy it follow those that do not.
    @inlinable
    public func partitionPoint(where isAfter: (Element) -> Bool) -> Int {
        var low: Int = 0
        var high: Int = count
        while low < high {
            let middle: Int = (low + high) / 2
            if isAfter(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
