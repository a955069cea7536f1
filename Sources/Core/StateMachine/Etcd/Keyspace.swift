import Bytes
import Etcd

/// The keys as etcd's clients see them, now and at earlier revisions. It may be read on any thread; while it lives, writes copy what they change.
public struct Keyspace: Sendable {
    let keys: KeyValueStore
    let revisions: KeyRevisions
    /// Until the count begins: the index of the last change of a key.
    public let revision: Int64

    public var isCounting: Bool { revisions.isCounting }
    /// The oldest revision that can be read.
    public var compacted: Int64 { isCounting ? max(revisions.compacted, revisions.floor - 1) : revision }

    /// - Parameter wanted: 0 or less for the present.
    func check(_ wanted: Int64) throws(EtcdError) {
        if wanted > revision { throw .futureRevision }
        if wanted > 0, wanted < compacted { throw .compacted }
    }

    /// The keys that end with a lease, ascending.
    public func keys(ofLease id: Int64) -> [[UInt8]] { keys.keys(ofLease: id) }

    // MARK: Ranges

    /// - Precondition: its revision was checked.
    func range(_ request: RangeRequest) -> RangeResponse {
        let later: Range<Int> = changes(after: request.revision)
        var response = RangeResponse()
        response.header = .at(revision)
        if request.keys.isSingle, later.isEmpty {
            guard let entry = keys.map.get(request.key) else { return response }
            response.count = 1
            guard !request.countOnly, request.admits(entry) else { return response }
            response.kvs = [KeyValue(request.key, entry)]
            if request.keysOnly { response.kvs[0].value = [] }
            return response
        }
        let count: Int = count(in: request.keys, before: later)
        response.count = Int64(count)
        guard !request.countOnly, count > 0 else { return response }
        var selection: RangeSelection = RangeSelection(for: request)
        // Counting down spares each key a comparison with the end of the range.
        var left: Int = count
        let visit: ([UInt8], KeyEntry) -> Bool = { key, entry in
            left -= 1
            return (!request.admits(entry) || selection.add(key, entry)) && left > 0
        }
        if !later.isEmpty {
            forEachEarlier(in: request, before: later, visit)
        } else if request.isInReverseKeyOrder {
            keys.map.forEachDescending(before: request.keys.isOpenEnded ? nil : request.rangeEnd, visit)
        } else if request.selectsFewByCreation {
            forEachCandidate(of: request, count: count, visit)
        } else {
            keys.map.forEach(from: request.key, visit)
        }
        (response.kvs, response.more) = selection.finish()
        if request.keysOnly { for place in response.kvs.indices { response.kvs[place].value = [] } }
        return response
    }

    /// Visits only the first `limit + 1` keys by create revision and their ties, in the order of the keys.
    /// It retains no other key or value, since every contender for a lock scans the whole queue.
    /// - Parameter count: the number of keys in the range.
    @inline(never)
    private func forEachCandidate(of request: RangeRequest, count: Int, _ body: ([UInt8], KeyEntry) -> Bool) {
        let sign: Int64 = request.sortOrder == .descend ? -1 : 1
        var ranks: [Int64] = Array(repeating: .max, count: Int(request.limit) + 1)
        var bound: Int64 = .max
        var left: Int = count
        keys.map.forEachLeaf(from: request.key) { _, entries, places in
            for place in places.prefix(left) {
                var rank: Int64 = sign * entries[place].created
                guard rank < bound, request.admits(entries[place]) else { continue }
                for slot in ranks.indices where rank < ranks[slot] { swap(&rank, &ranks[slot]) }
                bound = ranks[ranks.count - 1]
            }
            left -= places.count
            return left > 0
        }
        left = count
        keys.map.forEachLeaf(from: request.key) { names, entries, places in
            for place in places.prefix(left) where sign * entries[place].created <= bound {
                if request.admits(entries[place]), !body(names[place], entries[place]) { return false }
            }
            left -= places.count
            return left > 0
        }
    }

    // MARK: Comparisons

    /// True if it holds for every key of its range. Without one all numbers are 0, and no value compares, not even as unequal.
    func holds(_ compare: Compare) -> Bool {
        var verdict: Bool?
        keys.map.forEach(in: compare.keys) { key, entry in
            verdict = compare.holds(for: KeyValue(key, entry))
            return verdict == true
        }
        return verdict ?? (compare.target != .value && compare.holds(for: KeyValue()))
    }
}

extension Compare {
    fileprivate func holds(for found: KeyValue) -> Bool {
        let (left, right): (Int64, Int64) =
            switch target {
            case .version: (found.version, version)
            case .create: (found.createRevision, createRevision)
            case .mod: (found.modRevision, modRevision)
            case .lease: (found.lease, lease)
            case .value: (KeyOrder.precedes(found.value, value) ? -1 : KeyOrder.precedes(value, found.value) ? 1 : 0, 0)
            }
        return switch result {
        case .equal: left == right
        case .greater: left > right
        case .less: left < right
        case .notEqual: left != right
        }
    }
}

extension RangeRequest {
    /// True if it returns the first keys of its range, whatever they are.
    var isPage: Bool { limit > 0 && sortTarget == .key && sortOrder != .descend && !isFiltered }

    var isInReverseKeyOrder: Bool { sortTarget == .key && sortOrder == .descend }
    /// Without an order etcd sorts only the first `limit + 1` keys, whatever the target is.
    var stopsAtLimit: Bool { sortTarget == .key || sortOrder == .none && !isFiltered }

    /// True for the reads of locks and elections: the oldest contender, or a contender with its predecessor.
    fileprivate var selectsFewByCreation: Bool { sortTarget == .create && (1...2).contains(limit) && !stopsAtLimit }

    @inline(__always)
    fileprivate func admits(_ entry: KeyEntry) -> Bool {
        entry.modified >= minModRevision && (maxModRevision == 0 || entry.modified <= maxModRevision)
            && entry.created >= minCreateRevision && (maxCreateRevision == 0 || entry.created <= maxCreateRevision)
    }
}

extension KeyValue {
    init(_ key: [UInt8], _ entry: KeyEntry) {
        self.init()
        (self.key, value, lease) = (key, entry.versioned.value, entry.lease)
        (createRevision, modRevision, version) = (entry.created, entry.modified, entry.version)
    }
}

extension OrderedMap {
    /// Calls `body` with the entries of a range, in order, until it returns `false`.
    func forEach(in range: KeyRange, _ body: ([UInt8], Value) -> Bool) {
        guard range.isSingle else {
            return forEach(from: range.key) {
                (range.isOpenEnded || KeyOrder.precedes($0, range.rangeEnd)) && body($0, $1)
            }
        }
        // discarded: there is no second one
        if let value = get(range.key) { _ = body(range.key, value) }
    }

    func count(in range: KeyRange) -> Int {
        guard !range.isSingle else { return get(range.key) == nil ? 0 : 1 }
        return count(from: range.key, to: range.isOpenEnded ? nil : range.rangeEnd)
    }
}
