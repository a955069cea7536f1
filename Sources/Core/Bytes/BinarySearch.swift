extension RandomAccessCollection where Index == Int {
    /// The first index whose element satisfies `isAfter`; `endIndex` if there is none.
    /// - Precondition: all elements that satisfy it follow those that do not.
    @inlinable
    public func partitionPoint(where isAfter: (Element) -> Bool) -> Int {
        var low: Int = startIndex
        var high: Int = endIndex
        while low < high {
            let middle: Int = (low + high) / 2
            if isAfter(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
