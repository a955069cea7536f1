import Bytes

/// The room that is left on a page of an answer.
struct PageFill {
    private let limit: Int
    private let maxBytes: Int
    private var count = 0
    private var bytes = 0
    /// Something found no room.
    private(set) var isCut = false

    /// - Parameters:
    ///   - limit: the most items, at least 1.
    ///   - maxBytes: the most bytes; exceeded only by a page of one item.
    init(limit: Int, maxBytes: Int) {
        invariant(limit >= 1, "a page of \(limit) items")
        self.limit = limit
        self.maxBytes = maxBytes
    }

    /// Takes the next item, or cuts the page before it.
    mutating func admits(_ itemBytes: Int) -> Bool {
        guard count == 0 || (count < limit && bytes + itemBytes <= maxBytes) else {
            isCut = true
            return false
        }
        count += 1
        bytes += itemBytes
        return true
    }
}
