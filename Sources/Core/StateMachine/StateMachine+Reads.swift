public import Raft

// The questions that clients ask of a state.

extension StateMachine {
    /// The index of the last entry applied; 0 before the first.
    @inline(__always)
    public var lastApplied: LogIndex { position.index }

    /// The attributes that the members have announced, ascending by instance.
    @inline(__always)
    public var memberAttributes: [MemberAttributes] { members.attributes }

    // MARK: Keys

    /// The number of keys.
    public var count: Int { keys.count }

    /// The value of `key`, `nil` when it is absent.
    @inline(__always)
    public func get(_ key: [UInt8]) -> Versioned? { keys.get(key) }

    /// Calls `body` with all entries from the least key that does not sort before `start`, in order of the keys,
    /// until it returns `false`.
    public func forEach(from start: [UInt8] = [], _ body: (_ key: [UInt8], _ value: Versioned) -> Bool) {
        keys.map.forEach(from: start) { body($0, $1.versioned) }
    }

    /// The entries whose keys begin with `prefix`, in order, a page at a time.
    /// - Parameters:
    ///   - startAfter: only keys that sort after this one; it need not be present, nor begin with `prefix`.
    ///   - limit: the most entries, at least 1.
    ///   - maxBytes: the most bytes of keys and values together; exceeded only by a page of one entry.
    /// - Complexity: O(log n) and O(1) an entry of the page.
    public func list(prefix: [UInt8], startAfter: [UInt8]? = nil, limit: Int, maxBytes: Int) -> Page {
        keys.list(prefix: prefix, startAfter: startAfter, limit: limit, maxBytes: maxBytes, revision: lastApplied)
    }

    // MARK: Changes

    /// The changes after `position` to keys that begin with `prefix`, in order, a page at a time.
    ///
    /// After `(r, .max)` come those of revision `r + 1` and later.
    /// - Parameters:
    ///   - limit: the most events, at least 1.
    ///   - maxBytes: the most bytes of keys and values together; exceeded only by a page of one event.
    /// - Complexity: O(log n), and a bounded number of events whether they match or not.
    public func events(
        after position: EventPosition, prefix: [UInt8] = [], limit: Int, maxBytes: Int
    ) -> EventPage {
        history.keys.page(after: position, prefix: prefix, limit: limit, maxBytes: maxBytes, end: lastApplied)
    }

    /// The changes of session logs and heaps after `position`, in order, a page of at most `limit` at a time.
    public func resourceChanges(after position: EventPosition, limit: Int) -> ResourceChangePage {
        history.resourceChanges(after: position, limit: limit, end: lastApplied)
    }

    // MARK: Session logs and heaps

    /// The number of session logs.
    public var sessionLogCount: Int { sessionLogs.count }

    /// The answer to a question about session logs.
    public func answer(_ query: SessionQuery, loaded: LoadedBlocks = [:]) -> SessionAnswer {
        sessionLogs.answer(query, loaded: loaded, at: sessionMoment(lastApplied), isHeld: leases.isHeld)
    }

    /// `nil` if the log does not exist.
    public func sessionView(_ name: [UInt8], loaded: LoadedBlocks = [:]) -> SessionView? {
        sessionLogs.logs.read(name) { log in
            let isWriterLost = log.status.writer.map { !leases.isHeld($0) } ?? false
            return SessionView(log: copy log, table: sessionLogs.archive, loaded: loaded, isWriterLost: isWriterLost)
        }
    }

    /// The logs that commands have named after an entry; `nil` if that is no longer known.
    public func sessionLogs(changedAfter index: LogIndex) -> [[UInt8]]? {
        changedSessionLogs.subjects(changedAfter: index)
    }

    /// The number of heaps that have tags.
    public var taggedHeapCount: Int { heapTags.count }

    /// The answer to a question about heaps.
    public func answer(_ query: HeapQuery) -> HeapAnswer { query.answer(heapTags, contents) }

    /// Tags and contents of a heap, which may have neither.
    public func heap(_ name: [UInt8]) -> HeapAnswer.Heap { HeapAnswer.Heap(name, heapTags, contents) }

    // MARK: Leases

    /// The number of leases that are held.
    public var leaseCount: Int { leases.leases.count }

    /// The answer to a question about leases. See ``Leases/answer(_:)``.
    public func answer(_ query: LeaseQuery) -> LeaseAnswer { leases.answer(query) }

    /// Two states in which this is the same have the same leases.
    public var leasesHash: StateHash { leases.hash }

    /// The leases that the last entry has granted; `nil` if it has granted none.
    public var latestGrants: LeaseGrants? {
        leases.latest.token == lastApplied && lastApplied > 0 ? leases.latest : nil
    }

    /// The lease of this name; `nil` when nobody holds it.
    /// - Complexity: O(log n).
    public func lease(_ name: [UInt8]) -> Lease? { leases.get(name) }

    /// True while there are leases.
    public var hasLeases: Bool { leases.count > 0 }

    /// Calls `body` with the leases from a name on, ascending, until it returns `false`.
    public func forEachLease(from name: [UInt8], _ body: (_ name: [UInt8], _ lease: Lease) -> Bool) {
        leases.leases.forEach(from: name, body)
    }

    /// The keys that expire with a lease that a client holds, other than etcd's and a key's own.
    /// - Complexity: O(leases and their keys).
    public var attachedKeys: Set<[UInt8]> {
        var found: Set<[UInt8]> = []
        leases.leases.forEach { name, lease in
            for key in lease.keys where keys.get(key.key)?.revision == key.revision {
                if name != Lease.name(ofKey: key.key) { found.insert(key.key) }
            }
            return true
        }
        return found
    }

    // MARK: MCP sessions

    /// The MCP session of this id; `nil` when there is none, or no more.
    public func mcpSession(_ id: MCPSessionID) -> MCPSession? { mcpSessions.get(id) }

    /// The MCP sessions that have ended after an entry, or were subscribed to something else; `nil` if some of them may be forgotten.
    public func mcpSessions(changedAfter index: LogIndex) -> [MCPSessionID]? {
        mcpSessions.news.subjects(changedAfter: index)
    }

    /// The number of MCP sessions.
    public var mcpSessionCount: Int { mcpSessions.count }

    /// True once half of the room for MCP sessions is taken.
    public var isHalfFullOfMCPSessions: Bool { mcpSessions.isHalfFull }

    /// True if a use of the session must be recorded by ``MCPSessionCommand/touch(_:)``: the last recorded one is older than a quarter of
    /// the time for which an unused session is certainly kept.
    public func isUseOld(of session: MCPSession) -> Bool {
        clock.now - session.lastUsed >= MCPSessions.guaranteedMilliseconds / 4
    }

    // MARK: Tokens

    /// True if whoever has no token is refused: one was created, and ``TokenCommand/open`` did not come after.
    public var isClosed: Bool { tokens.isClosed }

    /// The token that has a secret with this id, and that secret. Whoever asks compares the digest and the times.
    /// - Complexity: O(log n).
    public func token(bySecret id: UInt64) -> (AccessToken, AccessToken.Secret)? { tokens.owner(of: id) }

    /// The token of this name.
    public func token(named name: [UInt8]) -> AccessToken? { tokens.get(name) }

    /// All tokens, ascending by name.
    public var allTokens: [AccessToken] { tokens.all }

    /// The index of the entry that last changed the tokens; 0 before the first.
    @inline(__always)
    public var tokenRevision: UInt64 { tokens.revision }
}
