import Bytes
import HTTP
import Raft
import StateMachine
import Requests
import Testing

@testable import API

/// What a watch asks for, and what it is told, without sockets.
@Suite struct WatchTests {
    private func admit(_ line: String, _ fields: [String] = []) throws -> APIRequest {
        let routes = Routes.of()
        return try routes.admit(try request(line, fields, to: routes)).1
    }

    private func start(_ query: String, _ fields: [String] = []) throws -> Watch.Start {
        try Watch.start(try admit("GET /v1/watch\(query)", fields))
    }

    private func keys(_ prefix: [UInt8]) -> AccessRules.Scope {
        AccessRules.Scope(resource: .keys, name: prefix, isPrefix: true)
    }

    private func position(_ revision: UInt64, _ number: UInt32) -> EventPosition {
        EventPosition(revision: revision, number: number)
    }

    // MARK: Requests

    @Test func itBeginsNowUnlessToldFromWhere() throws {
        #expect(try start("") == .now)
        #expect(try start("?prefix=a") == .now)
        #expect(try start("?from_revision=7") == .after(.endOf(revision: 6)))
        #expect(try start("?from_revision=1") == .after(.endOf(revision: 0)))
        #expect(try start("?from_revision=0") == .after(.endOf(revision: 0)))
    }

    @Test func theLastEventWinsOverTheAddress() throws {
        #expect(try start("", ["Last-Event-ID: 7.0"]) == .resume(position(7, 0)))
        #expect(try start("?from_revision=1", ["last-event-id: 7.2"]) == .resume(position(7, 2)))
        // A browser that has seen no id sends none, or an empty one.
        #expect(try start("?from_revision=1", ["Last-Event-ID: "]) == .after(.endOf(revision: 0)))
    }

    @Test(arguments: ["7", "7.", ".7", "7.0.0", "-1.0", "7.x", "7.4294967296", "18446744073709551616.0", " ", "+7.0"])
    func whatIsNoEventIsRefused(id: String) throws {
        #expect(try refusal { _ = try start("", ["Last-Event-ID: x\(id)", "X: y"]) }.errorCode() == "invalid_event_id")
        #expect(EventPosition(id: id) == nil)
    }

    @Test(arguments: [(0, 0), (7, 2), (.max, .max)] as [(UInt64, UInt32)]) func idsReadBack(
        revision: UInt64, number: UInt32
    ) {
        #expect(EventPosition(id: "\(position(revision, number))") == position(revision, number))
    }

    @Test(arguments: [
        "from_revision=", "from_revision=x", "from_revision=-1", "prefix=%", "from_revision=1.0", "from-revision=1",
    ])
    func aQueryThatSaysNothingSensibleIsRefused(query: String) throws {
        let response = try refusal { _ = try start("?\(query)") }
        #expect(response.status == .badRequest)
        #expect(try response.errorCode() == "invalid_query")
    }

    @Test func thePrefixIsDecoded() throws {
        #expect(try Watch.scopes(try admit("GET /v1/watch?prefix=a%2Fb+c")) == [keys(Array("a/b c".utf8))])
        #expect(try Watch.scopes(try admit("HEAD /v1/watch")) == [keys([])])
    }

    @Test func eachKindIsWatchedThatIsNamed() throws {
        func scope(_ resource: AccessRules.Resource, _ name: String) -> AccessRules.Scope {
            AccessRules.Scope(resource: resource, name: Array(name.utf8), isPrefix: true)
        }
        #expect(try Watch.scopes(try admit("GET /v1/watch?sessions=w")) == [scope(.sessions, "w")])
        #expect(
            try Watch.scopes(try admit("GET /v1/watch?heaps=&sessions=w&prefix=k"))
                == [scope(.keys, "k"), scope(.sessions, "w"), scope(.heaps, "")])
    }

    @Test(arguments: ["POST", "PUT", "DELETE"]) func itIsRead(method: String) throws {
        #expect(try refusal { _ = try admit("\(method) /v1/watch") }.values("Allow") == ["GET, HEAD"])
    }

    // MARK: Text

    @Test func eventsLookLikeThis() {
        var text: [UInt8] = []
        let key = Array("a/é\n\"".utf8)
        func append(_ revision: UInt64, _ number: UInt32, _ content: FeedEvent.Content) {
            Watch.append(FeedEvent(position: position(revision, number), content), to: &text)
        }
        append(12, 0, .key(key, .put(value: Array("v\r\n".utf8))))
        append(12, 1, .key([0x62], .put(value: [0xFF])))
        append(.max, .max, .key([0x62], .delete))
        append(13, 0, .key([0x62], .expire))
        append(14, 0, .entry(session: [0x73], index: 7, nil))
        append(14, 1, .tags(heap: [0x68], [HeapTag(key: [0x6B], value: [0x76])]))
        append(15, 0, .tags(heap: [0x68], nil))
        append(16, 0, .trim(session: [0x73], first: 8))
        append(17, 0, .sessionDeleted([0x73]))
        text += ServerSentEvents.error(Watch.belowFloor(5, revision: 14))
        #expect(
            String(decoding: text, as: UTF8.self) == #"""
                event: put
                id: 12.0
                data: {"key":"a/é\n\"","value":"v\r\n","revision":12}

                event: put
                id: 12.1
                data: {"key":"b","value_base64":"/w==","revision":12}

                event: delete
                id: 18446744073709551615.4294967295
                data: {"key":"b","revision":18446744073709551615}

                event: delete
                id: 13.0
                data: {"key":"b","expired":true,"revision":13}

                event: session_append
                id: 14.0
                data: {"session":"s","index":7,"dropped":true,"revision":14}

                event: heap_tags
                id: 14.1
                data: {"heap":"h","tags":{"k":"v"},"revision":14}

                event: heap_tags
                id: 15.0
                data: {"heap":"h","changed_again":true,"revision":15}

                event: session_trim
                id: 16.0
                data: {"session":"s","first_index":8,"revision":16}

                event: session_delete
                id: 17.0
                data: {"session":"s","revision":17}

                event: error
                data: {"error":"changes are kept from revision 5 on; read the current state, then watch from the store's revision plus 1: `revision` in a list of keys, or the Raftd-Revision header for sessions and heaps. To follow one session log, use /v1/sessions/NAME/stream","code":"below_floor","floor":5,"revision":14}


                """#)
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>) func aBacklogIsEncodedWithLinearCopying(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var text: [UInt8] = []
        var copiedBytes = 0
        for revision in 1...500 as ClosedRange<UInt64> {
            let value = [UInt8](repeating: 0x76, count: Int.random(in: 0...2000, using: &random))
            let (count, capacity) = (text.count, text.capacity)
            Watch.append(FeedEvent(position: position(revision, 0), .key([0x6B], .put(value: value))), to: &text)
            if text.capacity != capacity { copiedBytes += count }
        }
        #expect(copiedBytes <= 3 * text.count, "seed \(seed)")
    }

    // MARK: Progress through a history

    /// All that a watch says until nothing is left.
    private func drain(_ watcher: Watch, _ state: StateMachine) -> [String] {
        var ids: [String] = []
        while case .events(let text, let rest) = watcher.next(state, now: 0) {
            ids += eventIDs(text)
            guard rest == .more else { break }
        }
        return ids
    }

    @Test func itTellsEachChangeOnceAndInOrderHoweverManyThereAre() {
        var state = StateMachine()
        for number in 0..<1000 { state.put(number.isMultiple(of: 3) ? "a/\(number)" : "b/\(number)", [1]) }
        let watcher = Watch([keys(Array("a/".utf8))], after: .endOf(revision: 0))
        #expect(drain(watcher, state) == stride(from: 1, through: 1000, by: 3).map { "\($0).0" })
        state.put("b/x", [])
        state.put("a/x", [])
        state.put("b/x", [])
        #expect(drain(watcher, state) == ["1002.0"])
        #expect(drain(watcher, state) == [])
    }

    @Test func onePieceIsBounded() throws {
        var state = StateMachine()
        for number in 0..<100 { state.put("\(number)", [UInt8](repeating: 0x61, count: 10_000)) }
        let watcher = Watch([keys([])], after: .endOf(revision: 0))
        var pieces = 0
        var ids: [String] = []
        while case .events(let text, let rest) = watcher.next(state, now: 0) {
            #expect(text.count < 80_000)
            pieces += 1
            ids += eventIDs(text)
            guard rest == .more else { break }
        }
        #expect(pieces > 10 && ids == (1...100).map { "\($0).0" })
    }

    @Test func aRevisionToComeIsWaitedFor() {
        var state = StateMachine()
        state.put("a", [])
        let watcher = Watch([keys([])], after: .endOf(revision: 2))
        #expect(drain(watcher, state) == [])
        #expect(
            String(decoding: watcher.idleWord(state), as: UTF8.self) == "event: progress\ndata: {\"revision\":1}\n\n")
        state.put("a", [])
        #expect(drain(watcher, state) == [])
        state.put("a", [])
        #expect(drain(watcher, state) == ["3.0"])
    }

    @Test func progressMovesTheIDPastWhatDoesNotMatch() {
        var state = StateMachine()
        state.put("a", [])
        let watcher = Watch([keys([0x61])], after: .endOf(revision: 0))
        #expect(drain(watcher, state) == ["1.0"])
        #expect(eventIDs(watcher.idleWord(state)) == ["1.4294967295"])
        state.put("b", [])
        state.put("b", [])
        #expect(drain(watcher, state) == [])
        #expect(eventIDs(watcher.idleWord(state)) == ["3.4294967295"])
        // Going on after it on another node misses nothing and repeats nothing.
        state.put("a", [])
        let other = Watch([keys([0x61])], after: position(3, .max))
        #expect(drain(other, state) == ["4.0"])
    }

    @Test func aWatchFromNowHasAnIDBehindAllOfNow() {
        var state = StateMachine()
        state.put("a", [])
        let watcher = Watch([keys([])], after: .endOf(revision: 1))
        #expect(eventIDs(watcher.idleWord(state)) == ["1.4294967295"])
        let other = Watch([keys([])], after: position(1, .max))
        #expect(drain(other, state) == [])
    }

    @Test func aFeedHasWhatWasWrittenInOneOrder() throws {
        var world = APIWorld()
        let entry = #"{"output_heap":"h","code":"c","tags":{"k":"v"}}"#
        #expect(try world.ask("PUT /v1/kv/a").status == .created)
        #expect(try world.ask("POST /v1/sessions/s/entries", entry).status == .created)
        #expect(try world.ask("PUT /v1/kv/b").status == .created)
        #expect(try world.ask("POST /v1/sessions/s/fork", #"{"to":"t"}"#).status == .ok)
        let all = try Watch.scopes(try admit("GET /v1/watch?prefix=&sessions=&heaps="))
        let watcher = Watch(all, after: .endOf(revision: 0))
        guard case .events(let text, _) = watcher.next(world.state, now: 0) else {
            throw NoRequest(text: "the watch has ended")
        }
        #expect(eventIDs(text) == ["1.0", "2.0", "2.1", "3.0", "4.0"])
        let lines = String(decoding: text, as: UTF8.self).split(separator: "\n")
        #expect(
            lines.filter { $0.hasPrefix("event") } == [
                "event: put", "event: session_append", "event: heap_tags", "event: put", "event: session_fork",
            ])
        #expect(lines.contains { $0.contains(#""session":"s","index":0,"input_heap":null,"output_heap":"h""#) })
        #expect(
            lines.contains { $0.contains(#""session":"t","forked_from":{"session":"s","through":0},"revision":4"#) })
    }
}
