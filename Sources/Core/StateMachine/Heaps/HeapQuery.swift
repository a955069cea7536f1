import Bytes

/// A question about heaps.
public enum HeapQuery: Sendable, Equatable {
    /// The tags of one heap.
    case tags(heap: [UInt8])
    /// The heaps whose names begin with `prefix` and that have all of these tags, in the order of their names, a page at a time; all heaps
    /// that have any when none is given.
    case heaps(with: [HeapTag], prefix: [UInt8] = [], startAfter: [UInt8]?, limit: Int, maxBytes: Int)
    /// Tags and contents of one heap.
    case heap([UInt8])
    /// As ``heaps(with:prefix:startAfter:limit:maxBytes:)``, of the heaps that have contents, tagged or not.
    case withContents(with: [HeapTag], prefix: [UInt8], startAfter: [UInt8]?, limit: Int, maxBytes: Int)
}

/// The answer to a ``HeapQuery``.
public enum HeapAnswer: Sendable, Equatable {
    public struct Heap: Sendable, Equatable {
        public let name: [UInt8]
        /// Ascending by key.
        public let tags: [HeapTag]
        /// `nil` if it has none, or they were not asked for.
        public internal(set) var contents: StoredContents?
    }

    /// Ascending by key.
    case tags([HeapTag])
    indirect case heap(Heap)
    /// Go on after `next`, which is `nil` at the end. A page may have fewer heaps than it might, and even none, before the end.
    case heaps([Heap], next: [UInt8]?)
}

extension HeapQuery {
    /// - Complexity: O(log n) a step: as many as the page has heaps, times the tags, where the tags go together; at most
    ///   ``HeapTags/maximumSteps``.
    func answer(_ tagged: HeapTags, _ contents: HeapContents) -> HeapAnswer {
        switch self {
        case .tags(let heap): return .tags(tagged.tags(of: heap).tags)
        case .heap(let name): return .heap(HeapAnswer.Heap(name, tagged, contents))
        case .heaps(let tags, let prefix, let startAfter, let limit, let maxBytes):
            return tagged.heaps(
                in: TagSearch(tags, prefix: prefix, in: tagged, startAfter: startAfter),
                page: PageFill(limit: limit, maxBytes: maxBytes))
        case .withContents([], let prefix, let startAfter, let limit, let maxBytes):
            var page = PageFill(limit: limit, maxBytes: maxBytes)
            var found: [HeapAnswer.Heap] = []
            contents.heaps.forEach(from: KeyOrder.first(prefix: prefix, after: startAfter)) { name, stored in
                let tags = tagged.tags(of: name)
                guard name.starts(with: prefix), !HeapContents.isPack(name), page.admits(name.count + tags.byteCount)
                else { return false }
                found.append(HeapAnswer.Heap(name: name, tags: tags.tags, contents: stored))
                return true
            }
            return .heaps(found, next: page.isCut ? found.last?.name : nil)
        case .withContents(let tags, let prefix, let startAfter, let limit, let maxBytes):
            let query = HeapQuery.heaps(
                with: tags, prefix: prefix, startAfter: startAfter, limit: limit, maxBytes: maxBytes)
            let answer = query.answer(tagged, contents)
            guard case .heaps(let heaps, let next) = answer else { return answer }
            return .heaps(
                heaps.map { HeapAnswer.Heap($0.name, tagged, contents) }.filter { $0.contents != nil }, next: next)
        }
    }
}

extension HeapAnswer.Heap {
    init(_ name: [UInt8], _ tagged: HeapTags, _ contents: HeapContents) {
        self.init(name: name, tags: tagged.tags(of: name).tags, contents: contents.heaps.get(name))
    }
}

extension HeapTags {
    /// The most places of the index that one page looks at. Each costs about a microsecond, and the event loop waits.
    static let maximumSteps = 2048

    fileprivate func heaps(in search: TagSearch, page: PageFill) -> HeapAnswer {
        var search = search
        var page = page
        var found: [HeapAnswer.Heap] = []
        while let name = search.next() {
            let tags = self.tags(of: name)
            guard page.admits(name.count + tags.byteCount) else { return .heaps(found, next: found.last?.name) }
            found.append(HeapAnswer.Heap(name: name, tags: tags.tags))
        }
        return .heaps(found, next: search.isSuspended ? search.last : nil)
    }
}

/// Walks the heaps that have all of some tags: one list of the index after the other is moved on to the first heap that is not before
/// where the others are, until all agree (leapfrog join: Veldhuizen, 2014). The rarest tag decides how far they go at once.
private struct TagSearch {
    /// The beginnings of the lists in the index.
    private let lists: [[UInt8]]
    /// The beginning of the names that are sought.
    private let prefix: [UInt8]
    private let heaps: HeapTags
    private var steps = 0
    /// No heap at or before this one is still to be found; `nil` at the beginning.
    private(set) var last: [UInt8]?
    /// `true` when it has looked long enough, and has not come to the end.
    private(set) var isSuspended = false

    init(_ tags: [HeapTag], prefix: [UInt8], in heaps: HeapTags, startAfter: [UInt8]?) {
        lists = tags.map(TagIndex.prefix)
        self.prefix = prefix
        self.heaps = heaps
        last = startAfter
    }

    /// The next heap that has all tags; `nil` at the end, or when enough was looked at.
    mutating func next() -> [UInt8]? {
        var candidate: [UInt8]? = KeyOrder.first(prefix: prefix, after: last)
        /// The number of lists in a row that have the candidate.
        var agreeing = 0
        while let least = candidate {
            guard steps < HeapTags.maximumSteps else {
                isSuspended = true
                return nil
            }
            let found = first(from: least, list: steps % max(lists.count, 1))
            steps += 1
            if agreeing > 0, found == least {
                agreeing += 1
            } else {
                // This list does not have it: nobody need look at it again.
                if agreeing > 0 { last = least }
                agreeing = 1
            }
            candidate = found
            if agreeing >= lists.count, let found {
                last = found
                return found
            }
        }
        return nil
    }

    /// The first heap of a list that is not before `least`; `nil` when its name does not begin with the prefix, nor any after it.
    private func first(from least: [UInt8], list: Int) -> [UInt8]? {
        var found: [UInt8]?
        guard !lists.isEmpty else {
            heaps.heaps.forEach(from: least) { name, _ in
                if name.starts(with: prefix) { found = name }
                return false
            }
            return found
        }
        let start = lists[list]
        heaps.index.forEach(from: start + least) { key, _ in
            if key.starts(with: start), key[start.count...].starts(with: prefix) { found = Array(key[start.count...]) }
            return false
        }
        return found
    }
}
