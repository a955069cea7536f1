import Bytes

/// A sorted map from byte strings to values that is copied in O(1).
///
/// Three levels: the map holds branches, a branch holds leaves, a leaf holds a few hundred entries side by side. A copy
/// of the map shares all of it; a write then copies the one branch and the one leaf on its way, if they are shared
/// (copy-on-write a leaf at a time). No operation touches more than one or two nodes of each level, so that nothing ever
/// stalls to grow or to take a snapshot.
///
/// A copy may be read on another thread while the original is written.
public struct OrderedMap<Value: Sendable>: Sendable {
    /// The numbers of children that nodes may hold. Tests use small nodes, to split and merge often.
    public struct Shape: Sendable {
        public let leafCapacity: Int
        public let branchCapacity: Int

        /// - Precondition: both hold at least four.
        public init(leafCapacity: Int, branchCapacity: Int) {
            invariant(leafCapacity >= 4 && branchCapacity >= 4, "a node of less than four children cannot split")
            self.leafCapacity = leafCapacity
            self.branchCapacity = branchCapacity
        }

        public static var standard: Shape { Shape(leafCapacity: 256, branchCapacity: 512) }
    }

    /// The place of an entry.
    struct Path {
        let branch: Int
        let leaf: Int
        let position: Int
    }

    let shape: Shape

    /// - Invariant: never empty; a leaf is empty only if it is alone in its map.
    private(set) var branches: [Branch]

    /// Between each branch and the next, the least key that belongs into the next.
    /// - Invariant: one less than `branches`.
    private(set) var separators = SortedKeys()

    /// The number of entries.
    public private(set) var count = 0

    public init(shape: Shape = .standard) {
        self.shape = shape
        branches = [Branch(leaves: [Leaf()], separators: SortedKeys())]
    }

    /// A map of nodes that were made elsewhere and obey the invariants.
    init(branches: [Branch], separators: SortedKeys, count: Int, shape: Shape) {
        self.shape = shape
        self.branches = branches
        self.separators = separators
        self.count = count
    }

    /// The value of `key`.
    /// - Complexity: O(log n).
    public func get(_ key: [UInt8]) -> Value? {
        guard let path = path(to: key) else { return nil }
        return branches[path.branch].leaves[path.leaf].values[path.position]
    }

    /// A part of the value of `key`. Unlike ``get(_:)``, it does not copy the rest.
    @inline(__always)
    func read<Part>(_ key: [UInt8], _ part: (borrowing Value) -> Part) -> Part? {
        guard let path = path(to: key) else { return nil }
        let values = branches[path.branch].leaves[path.leaf].values
        return part(values[path.position])
    }

    /// Sets the value of `key` and returns the one it had.
    /// - Complexity: O(log n), and a copy of a leaf and a branch if a copy of the map shares them.
    @discardableResult
    public mutating func put(_ key: [UInt8], _ value: Value) -> Value? { put(key) { _, _ in value } }

    /// The same, with a value that `make` derives from the previous one. It also gets the map's own copy of the key.
    mutating func put(_ key: [UInt8], making make: ([UInt8], Value?) -> Value) -> Value? {
        let branch = separators.upperBound(of: key)
        own(branch)
        if let previous = branches[branch].put(key, shape: shape, making: make) { return previous }
        count += 1
        if branches[branch].leaves.count > shape.branchCapacity { split(branch) }
        return nil
    }

    /// Changes the value of `key` where it lies: what it refers to alone stays its own.
    /// - Returns: what `body` returns; `nil` when the key is absent.
    /// - Complexity: as ``put(_:_:)``.
    mutating func update<Result>(_ key: [UInt8], _ body: (inout Value) -> Result) -> Result? {
        guard let path = path(to: key) else { return nil }
        own(path.branch)
        return branches[path.branch].update(at: path, body)
    }

    /// Removes `key` and returns the value it had. An absent key copies nothing.
    /// - Complexity: as ``put(_:_:)``.
    @discardableResult
    public mutating func remove(_ key: [UInt8]) -> Value? {
        guard let path = path(to: key) else { return nil }
        own(path.branch)
        let previous = branches[path.branch].remove(at: path, shape: shape)
        count -= 1
        if branches[path.branch].leaves.count <= shape.branchCapacity / 4 { shrink(path.branch) }
        return previous
    }

    /// Calls `body` with the entries from the least key that does not sort before `start`, in order of the keys, until it
    /// returns `false`.
    /// - Complexity: O(log n) and O(1) an entry.
    public func forEach(from start: [UInt8] = [], _ body: (_ key: [UInt8], _ value: Value) -> Bool) {
        let firstBranch = separators.upperBound(of: start)
        let firstLeaf = branches[firstBranch].separators.upperBound(of: start)
        var position = branches[firstBranch].leaves[firstLeaf].keys.lowerBound(of: start)
        var leafIndex = firstLeaf
        for branch in branches[firstBranch...] {
            for leaf in branch.leaves[leafIndex...] {
                // Constants, so that the elements need not be retained one by one.
                let keys: SortedKeys = leaf.keys
                let values: [Value] = leaf.values
                for index in position..<values.count {
                    guard body(keys[index], values[index]) else { return }
                }
                position = 0
            }
            leafIndex = 0
        }
    }

    /// The first `count` keys that do not sort before `start`. Reads no value.
    func keys(from start: [UInt8], count: Int) -> [[UInt8]] {
        var found: [[UInt8]] = []
        forEachLeaf(from: start) { keys, _, range in
            for index in range.prefix(count - found.count) { found.append(keys[index]) }
            return found.count < count
        }
        return found
    }

    /// Calls `body` with the keys and values of each leaf, and the range of those that do not sort before `start`, until
    /// it returns `false`. So a scan reads only what it needs.
    func forEachLeaf(from start: [UInt8], _ body: (SortedKeys, [Value], Range<Int>) -> Bool) {
        var bound: Path? = lowerBound(of: start)
        for branch in branches[(bound?.branch ?? 0)...] {
            for leaf in branch.leaves[(bound?.leaf ?? 0)...] {
                guard body(leaf.keys, leaf.values, (bound?.position ?? 0)..<leaf.count) else { return }
                bound = nil
            }
        }
    }

    /// Calls `body` with the entries whose keys sort before `end`, the greatest first, until it returns `false`.
    /// - Parameter end: `nil` for all entries.
    func forEachDescending(before end: [UInt8]?, _ body: (_ key: [UInt8], _ value: Value) -> Bool) {
        var bound: Path? = end.map(lowerBound)
        for branch in branches[...(bound?.branch ?? branches.count - 1)].reversed() {
            for leaf in branch.leaves[...(bound?.leaf ?? branch.leaves.count - 1)].reversed() {
                for index in (0..<(bound?.position ?? leaf.count)).reversed() {
                    guard body(leaf.keys[index], leaf.values[index]) else { return }
                }
                bound = nil
            }
        }
    }

    /// The number of keys that sort before `end` and not before `start`.
    /// - Complexity: O(log n), and O(1) for each leaf between them.
    func count(from start: [UInt8], to end: [UInt8]?) -> Int {
        guard end.map({ KeyOrder.precedes(start, $0) }) ?? true else { return 0 }
        let (first, last) = (lowerBound(of: start), end.map(lowerBound))
        var count = (last?.position ?? 0) - first.position
        for branch in first.branch...(last?.branch ?? branches.count - 1) {
            let leaves = branches[branch].leaves
            let upper = if let last, last.branch == branch { last.leaf } else { leaves.count }
            for leaf in leaves[(branch == first.branch ? first.leaf : 0)..<upper] { count += leaf.count }
        }
        return count
    }

    private func lowerBound(of key: [UInt8]) -> Path {
        let branch = separators.upperBound(of: key)
        let leaf = branches[branch].separators.upperBound(of: key)
        return Path(branch: branch, leaf: leaf, position: branches[branch].leaves[leaf].keys.lowerBound(of: key))
    }

    /// Tells whether there is an entry whose key does not sort before `start`.
    /// - Complexity: O(log n).
    func hasEntry(from start: [UInt8]) -> Bool {
        var isFound = false
        forEach(from: start) { _, _ in
            isFound = true
            return false
        }
        return isFound
    }

    /// Unlike ``get(_:)``, it does not copy the value.
    func contains(_ key: [UInt8]) -> Bool { path(to: key) != nil }

    private func path(to key: [UInt8]) -> Path? {
        let branch = separators.upperBound(of: key)
        let node = branches[branch]
        let leaf = node.leaves.count == 1 ? 0 : node.separators.upperBound(of: key)
        guard let position = node.leaves[leaf].position(of: key) else { return nil }
        return Path(branch: branch, leaf: leaf, position: position)
    }

    /// Makes the branch ours alone, so that it may be written.
    private mutating func own(_ index: Int) {
        if !isKnownUniquelyReferenced(&branches[index]) { branches[index] = branches[index].copy() }
    }

    private mutating func split(_ index: Int) {
        let (separator, upper) = branches[index].split()
        separators.insert(separator, at: index)
        branches.insert(upper, at: index + 1)
    }

    /// Drops the branch at `index` if it is empty, or joins it with a neighbour if both fit well into one.
    private mutating func shrink(_ index: Int) {
        guard branches.count > 1 else { return }
        if branches[index].isEmpty {
            branches.remove(at: index)
            separators.remove(at: max(index - 1, 0))
            return
        }
        for lower in [index - 1, index] where lower >= 0 && lower + 1 < branches.count {
            let joined = branches[lower].leaves.count + branches[lower + 1].leaves.count
            guard joined <= shape.branchCapacity * 3 / 4 else { continue }
            own(lower)
            branches[lower].append(branches[lower + 1], separator: separators[lower])
            branches.remove(at: lower + 1)
            separators.remove(at: lower)
            return
        }
    }
}
