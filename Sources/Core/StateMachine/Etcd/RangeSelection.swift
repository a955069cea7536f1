import Bytes
import Etcd

/// Selects the first keys of a range in the order that its request asks for, with memory for twice its limit.
struct RangeSelection {
    private let limit: Int
    private let target: RangeRequest.SortTarget
    private let isDescending: Bool
    private let stopsAtLimit: Bool
    private var kept: [KeyValue] = []
    /// True once keys were dropped. The first `limit` of `kept` are sorted then.
    private var hasMore: Bool = false

    init(for request: RangeRequest) {
        limit = request.limit > 0 ? Int(request.limit) : .max
        target = request.sortTarget
        isDescending = request.sortOrder == .descend
        stopsAtLimit = request.stopsAtLimit
    }

    /// Takes the next key. Keys come in ascending order, or in the requested one if the target is the key.
    /// - Returns: false if no later key matters.
    @inline(__always)
    mutating func add(_ key: [UInt8], _ entry: KeyEntry) -> Bool {
        hasMore && !displacesLast(entry) || keep(KeyValue(key, entry))
    }

    /// Reads only the field that is sorted by, since most keys of a long range go no further.
    private func displacesLast(_ entry: KeyEntry) -> Bool {
        let numbers: (new: Int64, last: Int64)
        switch target {
        case .key: return false
        case .version: numbers = (entry.version, kept[limit - 1].version)
        case .create: numbers = (entry.created, kept[limit - 1].createRevision)
        case .mod: numbers = (entry.modified, kept[limit - 1].modRevision)
        case .value:
            let values: (new: [UInt8], last: [UInt8]) = (entry.versioned.value, kept[limit - 1].value)
            return isDescending
                ? KeyOrder.precedes(values.last, values.new) : KeyOrder.precedes(values.new, values.last)
        }
        return isDescending ? numbers.new > numbers.last : numbers.new < numbers.last
    }

    private mutating func keep(_ found: KeyValue) -> Bool {
        if hasMore, limit == 1 { kept[0] = found } else { kept.append(found) }
        guard !stopsAtLimit else { return kept.count <= limit }
        if kept.count / 2 >= limit { sortAndCut() }
        return true
    }

    consuming func finish() -> (kvs: [KeyValue], more: Bool) {
        sortAndCut()
        return (kept, hasMore)
    }

    /// The sort is stable, so equal ones stay in the order of their keys.
    private mutating func sortAndCut() {
        var sorted: [KeyValue] = []
        swap(&sorted, &kept)
        if target != .key { sorted.sort(by: precedes) }
        if sorted.count > limit {
            sorted.removeSubrange(limit...)
            hasMore = true
        }
        kept = sorted
    }

    @inline(__always)
    private func precedes(_ left: KeyValue, _ right: KeyValue) -> Bool {
        isDescending ? ascends(right, left) : ascends(left, right)
    }

    @inline(__always)
    private func ascends(_ left: KeyValue, _ right: KeyValue) -> Bool {
        switch target {
        case .key: KeyOrder.precedes(left.key, right.key)
        case .version: left.version < right.version
        case .create: left.createRevision < right.createRevision
        case .mod: left.modRevision < right.modRevision
        case .value: KeyOrder.precedes(left.value, right.value)
        }
    }
}
