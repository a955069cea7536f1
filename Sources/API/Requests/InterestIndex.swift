public import StateMachine

/// Finds those whom a change concerns, without asking all others.
public struct InterestIndex<Follower: AnyObject> {
    // The nested types are not private: Swift 6.3.1 crashes on those when it optimises file by file.

    /// Those who follow the same thing.
    final class Group {
        var followers = IdentitySet<Follower>()
        /// The last search that has found it.
        var search: UInt64 = 0
    }

    enum Subject: Hashable {
        case name(AccessRules.Resource, ArraySlice<UInt8>)
        case prefix(AccessRules.Resource, ArraySlice<UInt8>)
        case session(MCPSessionID)
        case lists
    }

    private var groups: [Subject: Group] = [:]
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
            if let group = groups[subject] {
                group.followers.insert(follower)
            } else {
                let group = Group()
                group.followers.insert(follower)
                groups[subject] = group
                if case .prefix(_, let name) = subject { count(prefixOf: name.count, 1) }
            }
        }
        for scope in interest.scopes { scopeCounts[Int(scope.resource.rawValue)] += 1 }
    }

    /// - Complexity: O(1) for each subject of the interest.
    public mutating func remove(_ follower: Follower, _ interest: Interest) {
        for subject in subjects(of: interest) {
            guard let group = groups[subject], group.followers.remove(follower), group.followers.isEmpty else {
                continue
            }
            groups[subject] = nil
            if case .prefix(_, let name) = subject { count(prefixOf: name.count, -1) }
        }
        for scope in interest.scopes { scopeCounts[Int(scope.resource.rawValue)] -= 1 }
    }

    /// True if somebody follows names of that kind.
    public func follows(_ resource: AccessRules.Resource) -> Bool { scopeCounts[Int(resource.rawValue)] > 0 }

    /// Those who follow the lists of session logs and heaps.
    public var listFollowers: [Follower] { groups[.lists]?.followers.elements ?? [] }

    /// Begins a search: until the next one, each group is found once.
    public mutating func beginSearch() { search += 1 }

    /// - Complexity: O(different lengths of prefixes), and O(1) for each follower.
    public func forEachFollower(
        of resource: AccessRules.Resource, _ name: ArraySlice<UInt8>, _ body: (Follower) -> Void
    ) {
        visit(.name(resource, name), body)
        for length in lengths {
            guard length <= name.count else { break }
            visit(.prefix(resource, name.prefix(length)), body)
        }
    }

    public func forEachFollower(of session: MCPSessionID, _ body: (Follower) -> Void) { visit(.session(session), body) }

    private func visit(_ subject: Subject, _ body: (Follower) -> Void) {
        guard let group = groups[subject], group.search != search else { return }
        group.search = search
        for follower in group.followers.elements { body(follower) }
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
