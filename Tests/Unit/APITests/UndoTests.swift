import Export
import Raft
import Replay
import StateMachine
import Testing
import Tiers

@testable import HTTP

/// `changes` and `undo` against the API.
@Suite struct UndoTests {
    private final class Store: Cluster {
        var world = APIWorld()
        /// Runs once, before the first request whose target ends with the text.
        var race: (target: String, action: () throws -> Void)?

        init() { world.upgrade(to: .v9) }

        func send(_ requests: [HTTPClientRequest]) throws -> [HTTPClientResponse] {
            try requests.map { request in
                if let race, request.target.hasSuffix(race.target) {
                    self.race = nil
                    try race.action()
                }
                let body = request.body.isEmpty ? nil : String(decoding: request.body, as: UTF8.self)
                let fields = request.headers.filter { $0.name != "Content-Type" }.map { "\($0.name): \($0.value)" }
                let response = try world.ask("\("\(request.method)".uppercased()) \(request.target)", body, fields)
                return HTTPClientResponse(
                    status: response.status, headers: HTTPHeaders(bytes: [], fields: []), body: response.body,
                    keepAlive: true)
            }
        }
    }

    private let store = Store()

    @discardableResult
    private func send(_ line: String, _ body: String? = nil, _ fields: [String] = []) throws -> LogIndex {
        _ = try store.world.ask(line, body, fields)
        return store.world.lastApplied
    }

    @discardableResult
    private func say(_ text: String, in name: String) throws -> LogIndex {
        try send("POST /v1/sessions/\(name)", #"{"append":[{"data":"\#(text)"}]}"#)
    }

    /// The messages of a log; `nil` if it does not exist.
    private func chat(_ name: String) -> String? {
        store.world.state.sessionView(Array(name.utf8)).map { view in
            view.indexes.map { String(decoding: view[$0].message?.data.dropFirst().dropLast() ?? [], as: UTF8.self) }
                .joined()
        }
    }

    private func value(_ key: String) -> String? {
        store.world.state.get(Array(key.utf8)).map { String(decoding: $0.value, as: UTF8.self) }
    }

    private func accident(_ revisions: [ClosedRange<LogIndex>], toPrefix: String? = nil) -> Accident {
        let accident = Accident(revisions, ChangeFilter(), copyPrefix: toPrefix.map { Array($0.utf8) })
        var state = StateMachine()
        for entry in store.world.entries {
            if accident.isDone(at: state) { accident.scan(entry) } else { accident.apply(entry, to: &state) }
        }
        return accident
    }

    private func undo(_ revisions: ClosedRange<LogIndex>..., toPrefix: String? = nil, isDryRun: Bool = false) throws
        -> [Undo.Result]
    {
        let accident = accident(revisions, toPrefix: toPrefix)
        var scanned = store.world.entries.count
        let undo = Undo(accident, in: store, runID: "run\(scanned)", now: store.world.time) { _ in nil }
        undo.isDryRun = isDryRun
        var results: [Undo.Result] = []
        try undo.run {
            store.world.entries[scanned...].forEach(accident.scan)
            scanned = store.world.entries.count
        } check: {
        } report: {
            results.append($1)
        }
        return results
    }

    @Test func onlyTheAccidentIsReversed() throws {
        for name in ["c1", "c2", "c3", "c4"] { try say("old", in: name) }
        try send("DELETE /v1/sessions/c1")
        let revision = try send("DELETE /v1/sessions?prefix=c")
        try say("new", in: "c3")
        let again = try send("DELETE /v1/sessions/c4")
        let expected: [Undo.Result] = [.restored, .writtenAgain, .deletedAgain(at: again)]
        #expect(try undo(revision...revision, isDryRun: true) == expected && store.world.lastApplied == again)
        #expect(try undo(revision...revision) == expected)
        #expect(["c1", "c2", "c3", "c4"].map(chat) == [nil, "old", "new", nil])
        try say("+", in: "c2")
        for copy in [Undo.Result.copied, Undo.Result.alreadyCopied] {
            #expect(try undo(revision...revision, toPrefix: "x") == [.unchanged, copy(Array("xc3".utf8)), expected[2]])
        }
        #expect(["c2", "xc2", "c3", "xc3"].map(chat) == ["old+", nil, "new", "old"])
    }

    @Test(arguments: ["/xc", "?prefix=x"]) func aDeletedCopyStaysDeleted(target: String) throws {
        try say("old", in: "c")
        let revision = try send("DELETE /v1/sessions/c")
        try say("new", in: "c")
        #expect(try undo(revision...revision, toPrefix: "x") == [.copied(to: Array("xc".utf8))])
        let again = try send("DELETE /v1/sessions\(target)")
        #expect(try undo(revision...revision, toPrefix: "x") == [.deletedAgain(at: again)] && chat("xc") == nil)
    }

    @Test(arguments: [(0, 1, true), (0, 0, false), (2, 3, true), (2, 2, true), (2, 1, false)])
    func aPopOfNewEntriesIsNoDeliberateDelete(accident: Int, pop: Int, isCopied: Bool) throws {
        for text in ["a", "b", "c"] { try say(text, in: "c") }
        let revision = try send("POST /v1/sessions/c", #"{"truncate":\#(accident)}"#)
        for text in ["question", "answer"] { try say(text, in: "c") }
        try send("POST /v1/sessions/c", #"{"truncate":\#(pop)}"#)
        _ = try undo(revision...revision, toPrefix: "x")
        #expect(chat("xc") == (isCopied ? "abc" : nil))
    }

    @Test func aDeleteBetweenTheReadAndTheWriteWins() throws {
        try say("old", in: "c")
        let revision = try send("DELETE /v1/sessions/c")
        var again: LogIndex = 0
        store.race = ("/stage", { again = try send("DELETE /v1/sessions/c") })
        #expect(try undo(revision...revision) == [.deletedAgain(at: again)] && chat("c") == nil)
    }

    @Test func aWriteBetweenTheReadAndTheWriteWins() throws {
        try say("old", in: "c")
        let revision = try send("DELETE /v1/sessions/c")
        store.race = ("/stage", { try say("new", in: "c") })
        #expect(try undo(revision...revision) == [.writtenAgain] && chat("c") == "new")
    }

    @Test func aRetryOfTheAccidentIsNoDeliberateDelete() throws {
        try say("old", in: "c")
        let revision = try send("DELETE /v1/sessions?prefix=c", nil, ["Idempotency-Key: once"])
        try send("DELETE /v1/sessions?prefix=c", nil, ["Idempotency-Key: once"])
        #expect(try undo(revision...revision) == [.restored])
    }

    @Test(arguments: ["POST /v1/sessions/c", "DELETE /v1/sessions/c/entries?before=1"])
    func aShortenedLogIsRestoredUnlessItHasChanged(line: String) throws {
        for isChanged in [false, true] {
            try send("DELETE /v1/sessions/c")
            for text in ["a", "b"] { try say(text, in: "c") }
            let revision = try send(line, line.hasPrefix("POST") ? #"{"truncate":1}"# : nil)
            if isChanged { try say("c", in: "c") }
            let before = chat("c")
            #expect(try undo(revision...revision) == [isChanged ? .writtenAgain : .restored])
            #expect(chat("c") == (isChanged ? before : "ab"))
        }
    }

    @Test func aRangeIncludesOverwritesOnlyAsSingleRevisions() throws {
        for key in ["a", "b"] { try send("PUT /v1/kv/\(key)", "1") }
        let overwrite = try send("PUT /v1/kv/a", "2")
        let delete = try send("DELETE /v1/kv/b")
        #expect(try undo(overwrite...delete) == [.restored] && ["a", "b"].map(value) == ["2", "1"])
        #expect(try undo(overwrite...overwrite) == [.restored] && value("a") == "1")
        try send("PUT /v1/kv/a", "3")
        #expect(try undo(overwrite...overwrite) == [.writtenAgain] && value("a") == "3")
    }

    @Test func leasedAndExpiredItemsAreSkipped() throws {
        let token = try send("PUT /v1/leases/l", #"{"owner":"o","ttl":60}"#)
        for query in ["a?lease=l;\(token)", "b?ttl=5", "c?ttl=60"] { try send("PUT /v1/kv/k\(query)", "1") }
        let revision = try send("DELETE /v1/kv?prefix=k")
        store.world.time += 10_000
        #expect(try undo(revision...revision) == [.leased, .expired, .restored])
        #expect(store.world.state.lease(Array("kv/kc".utf8))?.milliseconds == 50_000)
    }

    @Test(.slow) func theBatchesOfAPrefixDeleteAreOneAccident() throws {
        for number in 1000...2000 { try say("old", in: "c\(number)") }
        let first = try send("DELETE /v1/sessions?prefix=c")
        try say("new", in: "c1000")
        let second = try send("DELETE /v1/sessions?prefix=c")
        try say("later", in: "c9")
        let deliberate = try send("DELETE /v1/sessions?prefix=c9")

        let list = ChangeList(ChangeFilter(), since: 0)
        var state = StateMachine()
        for entry in store.world.entries { list.apply(entry, to: &state) }
        #expect(list.rows.map(\.point.revision) == [first, deliberate] && list.rows.map(\.count) == [1002, 1])

        #expect(accident([second...second]).omittedBatch == first)
        #expect(try undo(first...first, toPrefix: "x").count { $0 == .restored } == 1001)
        #expect(["c1000", "xc1000", "c2000", "c9"].map(chat) == ["new", "old", "old", nil])
    }

    @Test func purgesAndHeapsAreReported() throws {
        try say("old", in: "c")
        try send("PUT /v1/heaps/h/tags", #"{"a":"b"}"#)
        try send("POST /v1/purge")
        let first = try send("DELETE /v1/sessions/c")
        let last = try send("DELETE /v1/heaps/h/tags")
        #expect(accident([first...first]).purgeRequest == nil)
        let purge = try send("POST /v1/purge")
        let found = accident([first...first, last...last])
        #expect(found.purgeRequest == purge && found.heaps == [Array("h".utf8)])
    }
}
