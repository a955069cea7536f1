public import StateMachine

/// Finds those whom a change concerns, without asking all others.
public struct InterestIndex<Follower: AnyObject> {
    // The nested types are not private: Swift 6.3.1 crashes on those when it optimises file by file.

    /// Those who follow the same thing.
    final class Group {
        let subject: Subject
        var followers = IdentitySet<Follower>()
        /// The last search that has found it.
        var search: UInt64 = 0
        /// Another group with the same hash.
        var next: Group?

        init(_ subject: Subject, next: Group?) {
            self.subject = subject
            self.next = next
        }
    }

    enum Subject: Equatable {
        case name(AccessRules.Resource, ArraySlice<UInt8>)
        case prefix(AccessRules.Resource, ArraySlice<UInt8>)
        case session(MCPSessionID)
        case lists
    }

    /// By a hash that one pass over a name yields for all of its prefixes.
    private var groups: [Int: Group] = [:]
    /// The number of prefixes of each length, for the lengths that there are.
    private var prefixes: [Int: Int] = [:]
    /// These lengths, ascending.
    private var lengths: [Int] = []
    /// The number of scopes of each resource, by its raw value.
    private var scopeCounts = [Int](
        repeating: 0, count: 1 + (AccessRules.Resource.allCases.map { Int($0.rawValue) }.max() ?? 0))
    private var search: UInt64 = 0

    public init() {}

    public mutating func add(_ follower: Follower, _ interest: Interest) {
        for subject in subjects(of: interest) {
            if let group = group(of: subject) {
                group.followers.insert(follower)
            } else {
                let group = Group(subject, next: groups[hash(of: subject)])
                group.followers.insert(follower)
                groups[hash(of: subject)] = group
                if case .prefix(_, let name) = subject { count(prefixOf: name.count, 1) }
            }
        }
        for scope in interest.scopes { scopeCounts[Int(scope.resource.rawValue)] += 1 }
    }

    /// - Complexity: O(1) for each subject of the interest.
    public mutating func remove(_ follower: Follower, _ interest: Interest) {
        for subject in subjects(of: interest) {
            guard let group = group(of: subject), group.followers.remove(follower), group.followers.isEmpty else {
                continue
            }
            unlink(group)
            if case .prefix(_, let name) = subject { count(prefixOf: name.count, -1) }
        }
        for scope in interest.scopes { scopeCounts[Int(scope.resource.rawValue)] -= 1 }
    }

    /// True if somebody follows names of that kind.
    public func follows(_ resource: AccessRules.Resource) -> Bool { scopeCounts[Int(resource.rawValue)] > 0 }

    /// Those who follow the lists of session logs and heaps.
    public var listFollowers: [Follower] { group(of: .lists)?.followers.elements ?? [] }

    /// Begins a search: until the next one, each group is found once.
    public mutating func beginSearch() { search += 1 }

    /// - Complexity: O(length of the name), and O(1) for each follower.
    public func forEachFollower(
        of resource: AccessRules.Resource, _ name: ArraySlice<UInt8>, _ body: (Follower) -> Void
    ) {
        visit(hash(of: .name(resource, name)), body) { $0 == .name(resource, name) }
        var hasher: Hasher = Hasher()
        var hashed: Int = 0
        for length in lengths {
            guard length <= name.count else { break }
            // Safe: the pointer does not leave the closure.
            unsafe name.prefix(length).dropFirst(hashed).withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
            hashed = length
            visit(hasher.finalize(), body) { $0 == .prefix(resource, name.prefix(length)) }
        }
    }

    public func forEachFollower(of session: MCPSessionID, _ body: (Follower) -> Void) {
        visit(hash(of: .session(session)), body) { $0 == .session(session) }
    }

    private func visit(_ hash: Int, _ body: (Follower) -> Void, where matches: (Subject) -> Bool) {
        var next: Group? = groups[hash]
        while let group = next {
            next = group.next
            guard group.search != search, matches(group.subject) else { continue }
            group.search = search
            for follower in group.followers.elements { body(follower) }
        }
    }

    private func hash(of subject: Subject) -> Int {
        var hasher: Hasher = Hasher()
        switch subject {
        // Safe: the pointer does not leave the closure.
        case .name(_, let name), .prefix(_, let name): unsafe name.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        case .session(let id): hasher.combine(id)
        case .lists: break
        }
        return hasher.finalize()
    }

    private func group(of subject: Subject) -> Group? {
        var group: Group? = groups[hash(of: subject)]
        while let other = group, other.subject != subject { group = other.next }
        return group
    }

    private mutating func unlink(_ group: Group) {
        let key: Int = hash(of: group.subject)
        guard var previous = groups[key], previous !== group else { return groups[key] = group.next }
        while let next = previous.next, next !== group { previous = next }
        previous.next = group.next
    }

    private func subjects(of interest: Interest) -> [Subject] {
        interest.scopes.map { $0.isPrefix ? .prefix($0.resource, $0.name[...]) : .name($0.resource, $0.name[...]) }
            + (interest.lists ? [.lists] : []) + (interest.session.map { [.session($0)] } ?? [])
    }

    private mutating func count(prefixOf length: Int, _ change: Int) {
        prefixes[length, default: 0] += change
        if prefixes[length] == 0 { prefixes[length] = nil }
        if lengths.count != prefixes.count { lengths = prefixes.keys.sorted() }
    }
}
