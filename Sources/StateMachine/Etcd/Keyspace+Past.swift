import Bytes
public import Etcd

// Earlier revisions: the present with later changes undone.
extension Keyspace {
    /// The places of the changes that came after a revision.
    func changes(after wanted: Int64) -> Range<Int> {
        wanted > 0 && wanted < revision ? revisions.places(from: wanted + 1) : 0..<0
    }

    /// The keys at the revision of a request. Only those that it may return are right.
    /// - Returns: also how many more keys its range had than the map tells.
    func past(for request: RangeRequest) -> (map: OrderedMap<KeyEntry>, missing: Int) {
        let (later, range) = (changes(after: request.revision), request.keys)
        var (map, missing) = (keys.map, 0)
        guard !later.isEmpty else { return (map, 0) }
        if range.isSingle, let entry = earlierVersion(of: range.key, at: request.revision) {
            map.put(range.key, entry)
            return (map, 0)
        }
        let last = endOfPage(request)
        for change in later.reversed().lazy.map({ revisions[$0] }) where range.contains(change.key) {
            if let last, KeyOrder.precedes(last, change.key) {
                missing += (change.before == nil ? 0 : 1) - (change.after == nil ? 0 : 1)
            } else if let before = change.before {
                map.put(change.key, before)
            } else {
                map.remove(change.key)
            }
        }
        return (map, missing)
    }

    /// Goes back from version to version, past the changes of other keys; `nil` if the key has not been there all the time since.
    private func earlierVersion(of key: [UInt8], at wanted: Int64) -> KeyEntry? {
        var entry = keys.map.get(key)
        while let modified = entry?.modified, modified > wanted {
            entry = revisions.places(from: modified).first { revisions[$0].key == key }.flatMap { revisions[$0].before }
        }
        return entry
    }

    /// A key up to which there were more than the request's limit; `nil` if it may look at all.
    private func endOfPage(_ request: RangeRequest) -> [UInt8]? {
        guard request.isPage else { return nil }
        var (count, last): (Int64, [UInt8]?) = (0, nil)
        keys.map.forEach(in: request.keys) { key, entry in
            if entry.created <= request.revision { count += 1 }
            if count > request.limit { last = key }
            return last == nil
        }
        return last
    }

    /// A hash of all keys at a revision, the same on every member.
    public func hash(at wanted: Int64) throws(EtcdError) -> UInt32 {
        try check(wanted)
        var hash = keys.hash
        for place in changes(after: wanted) {
            hash -= revisions[place].after?.hash ?? .zero
            hash += revisions[place].before?.hash ?? .zero
        }
        // Inverted, since clients take 0 for no hash.
        return ~UInt32(truncatingIfNeeded: hash.low)
    }
}
