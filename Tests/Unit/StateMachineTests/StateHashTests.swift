import Bytes
import Raft
import Testing
import Tiers

@testable import StateMachine

@Suite("The hash of a state")
struct StateHashTests {
    @Test("what is kept equals what a snapshot's bytes make anew", .slow, arguments: 1...6 as ClosedRange<UInt64>)
    func incremental(seed: UInt64) throws {
        var load = RandomLoad(seed: seed, withRelease03: true)
        // So small that things are forgotten, too.
        var state = StateMachine(
            history: EventHistory.Limits(count: 40, bytes: 8000),
            idempotencyTable: IdempotencyTable.Limits(count: 25, bytes: 2000)
        )
        var last = state.hash
        for step in 0..<1500 {
            state.apply(load.entry(after: state.lastApplied))
            let hash = state.hash
            #expect(hash != last, "seed \(seed) step \(step)")
            last = hash
            guard step % 50 == 0 else { continue }
            // The decoder hashes all that it reads, and refuses what does not fit; the sums are compared one by one to name the culprit.
            let restored = try state.restored()
            let comment: Comment = "seed \(seed) step \(step)"
            #expect(restored.keys.hash == state.keys.hash, comment)
            #expect(restored.history.keys.hash == state.history.keys.hash, comment)
            #expect(restored.idempotencyTable.hash == state.idempotencyTable.hash, comment)
            #expect(restored.retries.hash == state.retries.hash, comment)
            #expect(restored.sessionLogs.hash == state.sessionLogs.hash, comment)
            #expect(restored.heapTags.hash == state.heapTags.hash, comment)
            #expect(restored.tokens.hash == state.tokens.hash, comment)
            #expect(restored.mcpSessions.hash == state.mcpSessions.hash, comment)
            #expect(restored.history.resources.hash == state.history.resources.hash, comment)
            #expect(restored.hash == hash, comment)
        }
        #expect(state.history.keys.floor > 500, "the history was never full")
    }

    @Test("equal states have equal hashes, whatever they went through in between")
    func pathDoesNotMatter() throws {
        var left = StateMachine()
        var right = left
        // discarded: what was there before does not matter
        _ = left.put([1], [1], revision: 1)
        _ = left.put([2], [2], revision: 2)
        _ = right.put([2], [2], revision: 2)
        _ = right.put([1], [9], revision: 7)
        _ = right.put([1], [1], revision: 1)
        #expect(left.keys.hash == right.keys.hash)
        _ = left.remove([1], revision: 8)
        _ = left.remove([2], revision: 9)
        #expect(left.keys.hash == .zero)
    }

    @Test("each part of a state matters")
    func everyPart() throws {
        var load = RandomLoad(seed: 5)
        var state = StateMachine()
        for _ in 0..<400 { state.apply(load.entry(after: state.lastApplied)) }
        let view = state
        try #require(view.comparison.index > 0 && !view.memberAttributes.isEmpty && view.retries.outcomeCount > 0)
        let key = Array("key1".utf8)
        let position = EventPosition(revision: view.lastApplied, number: 99)
        let event = Event(position: position, key: key, kind: .delete)
        let request = RequestID(instance: InstanceID(high: 9, low: 9), boot: 1, sequence: 1)
        let mcpSession = MCPSessionID(high: 9, low: 9)
        let secret = AccessToken.Secret(id: 1, digest: [UInt8](repeating: 1, count: 32))
        var unseen = ChangeHistory()
        let changes: [(String, (inout StateMachine) -> Void)] = [
            ("index", { $0.position = LogPosition(index: $0.position.index + 1, term: $0.position.term) }),
            ("term", { $0.position = LogPosition(index: $0.position.index, term: $0.position.term + 1) }),
            ("timestamp", { $0.lastTimestamp += 1 }),
            ("clock", { $0.clock = LogClock(now: $0.clock.now + 1, last: $0.clock.last) }),
            ("last of the clock", { $0.clock = LogClock(now: $0.clock.now, last: $0.clock.last + 1) }),
            ("configuration", { $0.configuration = .none }),
            ("index of the configuration", { $0.configurationIndex += 1 }),
            ("announcement", { $0.members.keepMembers(of: .none) }),
            ("comparison", { $0.comparison.begin(at: $0.comparison.index + 1) }),
            ("floor", { $0.history.keys = EventHistory(floor: $0.history.keys.floor + 1) }),
            ("event", { $0.history.keys.append(position, key: key, value: nil, hash: event.hash) }),
            ("entry", { _ = $0.keys.put(key, [1, 2, 3], at: position, history: &unseen) }),
            ("session log", { $0.sessionLogs.put(key, SessionLog()) }),
            ("index of a session log", { $0.sessionLogs.put(key, SessionLog(first: 1)) }),
            ("entry of a session log", { $0.putLog(key) { $0.append([1]) } }),
            ("revision of a session log", { $0.putLog(key) { _ in } }),
            ("TTL of a session log", { $0.putLog(key) { $0.header.ttl = 1 } }),
            (
                "state of a session log",
                {
                    $0.putLog(key) {
                        $0.header.state = SessionState().applying([.init(name: [], value: [])], hashesPairs: false)
                    }
                }
            ),
            ("tags", { $0.heapTags.put(key, TagSet([HeapTag(key: [1], value: [2])])) }),
            ("value of a tag", { $0.heapTags.put(key, TagSet([HeapTag(key: [1], value: [3])])) }),
            ("MCP session", { $0.change(.open(mcpSession, revision: [1], sessionLog: key)) }),
            (
                "subscription of an MCP session",
                {
                    $0.change(.open(mcpSession, revision: [1], sessionLog: key));
                    $0.change(.subscribe(mcpSession, uri: key))
                }
            ),
            ("token", { $0.change(.create(name: key, secret, .nothing, expiresAt: nil, by: [])) }),
            ("rules of a token", { $0.change(.create(name: key, secret, .everything, expiresAt: nil, by: [])) }),
            (
                "secret of a token",
                {
                    $0.change(.create(name: key, secret, .nothing, expiresAt: nil, by: []))
                    $0.change(.rotate(name: key, .init(id: 2, digest: secret.digest), oldExpiresAt: 1))
                }
            ),
            (
                "an open cluster",
                {
                    $0.change(.create(name: key, secret, .nothing, expiresAt: nil, by: []))
                    $0.change(.open)
                }
            ),
            (
                "a closed cluster without tokens",
                {
                    $0.change(.create(name: key, secret, .nothing, expiresAt: nil, by: []))
                    $0.change(.revoke(name: key))
                }
            ),
            ("floor of the resources", { $0.history.restart(keysFrom: $0.history.keys.floor, resourcesFrom: 9999) }),
            (
                "change of a resource",
                {
                    let change = ResourceChange(position: position, resource: Resource(.heap, key), kind: .updated)
                    $0.history.append(change)
                }
            ),
            ("session", { _ = $0.retries.admit(request, completedBelow: 0, at: $0.clock.now) }),
            ("outcome", { $0.retries.record(.superseded, for: $0.admitted(request)) }),
            (
                "keyed outcome",
                {
                    $0.idempotencyTable.record(
                        .noted, for: IdempotencyKey(scope: [1], fingerprint: 1), at: $0.clock.now)
                }
            ),
        ]
        var hashes = [view.hash]
        for (name, change) in changes {
            var changed = view
            change(&changed)
            #expect(!hashes.contains(changed.hash), "\(name)")
            hashes.append(changed.hash)
        }
    }

    @Test("every byte, the length and the place of an element's parts matter")
    func everyByte() {
        var seen: [String: String] = [:]
        func note(_ hash: StateHash, _ what: String) {
            #expect(
                seen.updateValue(what, forKey: hash.description) == nil,
                "\(what) is like \(seen[hash.description] ?? "")")
        }
        for count in 0...70 {
            let zeros = [UInt8](repeating: 0, count: count)
            note(.entry([1], zeros, revision: 1), "value of \(count) zeros")
            note(.entry(zeros, [1], revision: 1), "key of \(count) zeros")
            for index in 0..<count {
                for bit in 0..<8 {
                    var value = zeros
                    value[index] ^= 1 << UInt8(bit)
                    note(.entry([1], value, revision: 1), "bit \(bit) of byte \(index) of \(count)")
                }
            }
        }
        let entry = StateHash.entry([1], [], revision: 2)
        note(entry, "another revision")
        for number in 0...3 as ClosedRange<UInt32> {
            note(.put(entry, number: number), "put \(number)")
            note(.delete([1], at: EventPosition(revision: 2, number: number)), "delete \(number)")
        }
    }

    /// They are compared between nodes, so they are a format.
    @Test("the hashes are those of version 3")
    func golden() {
        #expect(StateHash.version == 3)
        let value = (0..<40).map { UInt8($0) }
        #expect(
            StateHash.entry(Array("key".utf8), value, revision: 7).description == "f0fe3f9dc9a640ca492616f545e13fbc")
        #expect(
            StateHash.delete(Array("a longer key".utf8), at: EventPosition(revision: 8, number: 1)).description
                == "049a783fb9390c79b7d6e2f3cbc19f4a")
        #expect(StateMachine().hash.description == "b65918bc92604babbbb150e9966bb058")
    }

    @Test("a snapshot of a state that was damaged in memory is refused")
    func damagedInMemory() throws {
        var state = StateMachine()
        state.position = LogPosition(index: 3, term: 1)
        // discarded: the key is new
        _ = state.put([1], [1], revision: 1)
        #expect(throws: Never.self) { try state.restored() }
        let position = EventPosition(revision: 2, number: 0)
        let hash = Event(position: position, key: [1], kind: .put(value: [1])).hash
        state.history.keys.append(position, key: [1], value: [2], hash: hash)
        #expect(throws: SnapshotFailure.self) { try state.restored() }
    }
}

extension StateMachine {
    fileprivate mutating func put(_ key: [UInt8], _ value: [UInt8], revision: UInt64) -> Versioned? {
        keys.put(key, value, at: EventPosition(revision: revision, number: 0), history: &history)
    }

    fileprivate mutating func remove(_ key: [UInt8], revision: UInt64) -> Versioned? {
        keys.remove(key, at: EventPosition(revision: revision, number: 0), history: &history)
    }

    fileprivate mutating func change(_ command: MCPSessionCommand) {
        let outcome = mcpSessions.perform(command, now: clock.now, index: lastApplied)
        precondition(outcome == .done, "an MCP session was not changed")
    }

    fileprivate mutating func change(_ command: TokenCommand) {
        // discarded: the tokens are all new
        _ = tokens.perform(command, timestamp: lastTimestamp, index: lastApplied)
    }

    fileprivate mutating func admitted(_ request: RequestID) -> RequestID {
        // discarded: it is new
        _ = retries.admit(request, completedBelow: 0, at: clock.now)
        return request
    }
}

extension StateMachine {
    fileprivate mutating func putLog(_ name: [UInt8], _ change: (inout SessionLog) -> Void) {
        var log = SessionLog()
        log.header.isImplied = false
        change(&log)
        sessionLogs.put(name, log)
    }
}
