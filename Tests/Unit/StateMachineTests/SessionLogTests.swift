import Bytes
import Raft
import Testing
import Tiers

@testable import StateMachine

@Suite("Session logs")
struct SessionLogTests {
    private static func entry(_ head: String, code: String = "code") -> SessionEntry {
        SessionEntry(inputHeap: nil, outputHeap: Array(head.utf8), outputFS: nil, code: Array(code.utf8))
    }

    private static func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

    /// A state to which commands are applied one after the other.
    private struct Machine {
        var state = StateMachine()
        var time: UInt64 = 1000

        mutating func apply(_ session: String, _ action: SessionCommand.Action) throws -> SessionOutcome {
            let command = Command(.session(SessionCommand(bytes(session), action)))
            let outcome = state.applyNext(command, at: time)
            guard case .session(let outcome) = outcome else {
                Issue.record("\(String(describing: outcome))")
                throw CancellationError()
            }
            return outcome
        }

        mutating func append(
            _ session: String, _ head: String, expecting: ExpectedHead = .anything
        ) throws -> SessionOutcome {
            try apply(session, .append(entry(head), expecting: expecting))
        }

        func entries(_ session: String) -> [LoggedSessionEntry] {
            let query = SessionQuery.entries(session: bytes(session), startAfter: nil, limit: .max, maxBytes: .max)
            guard case .entries(let entries, nil) = state.answer(query) else { return [] }
            return entries
        }

        var names: [String] {
            guard case .names(let names, nil) = state.answer(.names(startAfter: nil, limit: .max, maxBytes: .max))
            else { return [] }
            return names.map { String(decoding: $0, as: UTF8.self) }
        }
    }

    @Test("the names with a prefix come a page at a time, and no others")
    func namesWithPrefix() throws {
        var machine = Machine()
        for (number, name) in ["a", "app", "app/1", "app/2", "app/3", "app0", "apple"].enumerated() {
            #expect(try machine.append(name, "h") == .appended(index: 0, revision: UInt64(number) + 1))
        }
        let state = machine.state
        func page(_ prefix: String, after last: String?, limit: Int = 2) -> SessionAnswer {
            state.answer(
                .names(prefix: Self.bytes(prefix), startAfter: last.map(Self.bytes), limit: limit, maxBytes: .max))
        }
        #expect(
            page("app/", after: nil) == .names([Self.bytes("app/1"), Self.bytes("app/2")], next: Self.bytes("app/2")))
        #expect(page("app/", after: "app/2") == .names([Self.bytes("app/3")], next: nil))
        #expect(page("app/", after: "a", limit: 3).names == ["app/1", "app/2", "app/3"])
        #expect(page("app/", after: "app0") == .names([], next: nil))
        #expect(page("b", after: nil) == .names([], next: nil))
        #expect(page("", after: nil, limit: 9).names?.count == 7)
    }

    @Test("indexes are dense, from 0 on, and times never fall")
    func dense() throws {
        var machine = Machine()
        #expect(try machine.append("s", "h0") == .appended(index: 0, revision: 1))
        machine.time = 500
        #expect(try machine.append("s", "h1") == .appended(index: 1, revision: 2))
        machine.time = 2000
        #expect(try machine.append("t", "h0") == .appended(index: 0, revision: 3))
        #expect(try machine.append("s", "h2") == .appended(index: 2, revision: 4))
        #expect(machine.entries("s").map(\.index) == [0, 1, 2])
        #expect(machine.entries("s").map(\.timestamp) == [1000, 1000, 2000])
        #expect(machine.entries("s").map(\.entry) == ["h0", "h1", "h2"].map { Self.entry($0) })
    }

    @Test("names are opaque: one that begins like another, or differs by a byte, is another log")
    func names() throws {
        var machine = Machine()
        for name in ["a", "a:b", "a\u{0}", "a/b", "é", "e\u{301}"] {
            #expect(try machine.append(name, "of \(name)") != .targetExists)
        }
        for name in ["a", "a:b", "a\u{0}", "a/b", "é", "e\u{301}"] {
            #expect(machine.entries(name).map(\.entry.outputHeap) == [Self.bytes("of \(name)")])
        }
        #expect(machine.state.sessionLogCount == 6)
        #expect(machine.names == ["a", "a\u{0}", "a/b", "a:b", "e\u{301}", "é"])
    }

    @Test("of two that go on from the same head, one is refused and told the new head")
    func expectedHead() throws {
        var machine = Machine()
        #expect(try machine.append("s", "h0", expecting: .heap(Self.bytes("x"))) == .headMismatch(head: nil))
        #expect(machine.names.isEmpty)
        #expect(try machine.append("s", "h0", expecting: .empty) == .appended(index: 0, revision: 2))
        #expect(try machine.append("s", "h9", expecting: .empty) == .headMismatch(head: Self.bytes("h0")))
        #expect(try machine.append("s", "h1", expecting: .heap(Self.bytes("h0"))) == .appended(index: 1, revision: 4))
        #expect(
            try machine.append("s", "h2", expecting: .heap(Self.bytes("h0"))) == .headMismatch(head: Self.bytes("h1")))
        #expect(machine.entries("s").count == 2)
        // What was trimmed away is no head any more, and the indexes go on.
        #expect(try machine.apply("s", .trim(before: 9)) == .trimmed(revision: 6, removed: 2))
        #expect(try machine.append("s", "h2", expecting: .empty) == .appended(index: 2, revision: 7))
    }

    @Test("an append at another index than the next one is refused and told that")
    func expectedIndex() throws {
        var machine = Machine()
        func append(_ index: UInt64) throws -> SessionOutcome {
            try machine.apply("s", .append(Self.entry("same"), expecting: .anything, at: index))
        }
        #expect(try append(1) == .indexMismatch(next: 0))
        #expect(machine.names.isEmpty)
        #expect(try append(0) == .appended(index: 0, revision: 2))
        // The heap is the same as before: the head alone would let both go on.
        #expect(try append(1) == .appended(index: 1, revision: 3))
        #expect(try append(1) == .indexMismatch(next: 2))
        #expect(try machine.apply("s", .trim(before: 9)) == .trimmed(revision: 5, removed: 2))
        #expect(try append(0) == .indexMismatch(next: 2))
        #expect(try append(2) == .appended(index: 2, revision: 7))
    }

    @Test(
        "a fork at a step has the entries up to it, and knows where it came from",
        arguments: [10, 255, 256, 299] as [UInt64])
    func forkAtAStep(last: UInt64) throws {
        var machine = Machine()
        for number in 0..<300 { #expect(try machine.append("s", "h\(number)") != .targetExists) }
        #expect(try machine.apply("s", .trim(before: 10)) == .trimmed(revision: 301, removed: 10))
        for missing in [9, 300, .max] as [UInt64] {
            #expect(try machine.apply("s", .fork(to: Self.bytes("t"), through: missing)) == .entryMissing)
        }
        #expect(try machine.apply("s", .fork(to: Self.bytes("t"), through: last)) == .forked(revision: 305))
        #expect(machine.entries("t") == machine.entries("s").filter { $0.index <= last })
        #expect(try machine.append("t", "own") == .appended(index: last + 1, revision: 306))
        #expect(machine.entries("s").count == 290)
        guard case .summary(let summary?) = machine.state.answer(.summary(session: Self.bytes("t"))) else {
            Issue.record("there is no summary")
            return
        }
        #expect(summary.indexes == 10..<last + 2)
        #expect(summary.origin == SessionOrigin(session: Self.bytes("s"), last: last))
        #expect(
            summary.latest
                == machine.entries("t").last.map { .init(outputHeap: $0.entry.outputHeap, timestamp: $0.timestamp) })
        #expect(
            machine.state.answer(
                .summaries(prefix: Self.bytes("t"), startAfter: nil, limit: 9, maxBytes: .max, withState: true))
                == .summaries([.init(name: Self.bytes("t"), summary: summary)], next: nil))
        // All entries of a log that was never cut have the same sums.
        var fresh = SessionLog(first: 10)
        for logged in machine.entries("t") { fresh.append(logged.entry.encode(timestamp: logged.timestamp)) }
        let log = try #require(machine.state.sessionLogs.get(Self.bytes("t")))
        #expect(log.chunks.map(\.key) == fresh.chunks.map(\.key) && log.entriesHash == fresh.entriesHash)
    }

    @Test("the newest entries come first when that is asked for, a page at a time")
    func newestFirst() throws {
        var machine = Machine()
        for number in 0..<7 { #expect(try machine.append("s", "h\(number)") != .targetExists) }
        #expect(try machine.apply("s", .trim(before: 2)) == .trimmed(revision: 8, removed: 2))
        func page(after last: UInt64?) -> ([UInt64], UInt64?) {
            let query = SessionQuery.entries(
                session: Self.bytes("s"), startAfter: last, limit: 3, maxBytes: .max, newestFirst: true)
            guard case .entries(let entries, let next) = machine.state.answer(query) else { return ([], nil) }
            return (entries.map(\.index), next)
        }
        #expect(page(after: nil) == ([6, 5, 4], 4))
        #expect(page(after: 4) == ([3, 2], nil))
        #expect(page(after: 2) == ([], nil))
        #expect(page(after: 0) == ([], nil))
        #expect(page(after: .max) == ([6, 5, 4], 4))
    }

    @Test("a fork has the same entries and goes its own way")
    func fork() throws {
        var machine = Machine()
        #expect(try machine.apply("s", .fork(to: Self.bytes("t"))) == .sourceEmpty)
        for number in 0..<300 { #expect(try machine.append("s", "h\(number)") != .targetExists) }
        #expect(try machine.apply("s", .trim(before: 10)) == .trimmed(revision: 302, removed: 10))
        #expect(try machine.apply("s", .fork(to: Self.bytes("t"))) == .forked(revision: 303))
        #expect(machine.entries("t") == machine.entries("s"))
        #expect(try machine.append("t", "own") == .appended(index: 300, revision: 304))
        #expect(try machine.append("s", "other") == .appended(index: 300, revision: 305))
        #expect(machine.entries("t").last?.entry == Self.entry("own"))
        #expect(machine.entries("s").last?.entry == Self.entry("other"))
        #expect(try machine.apply("s", .fork(to: Self.bytes("t"))) == .targetExists)
        #expect(try machine.apply("s", .fork(to: Self.bytes("s"))) == .targetExists)
        #expect(try machine.apply("s", .delete) == .deleted(revision: 308, deleted: true))
        #expect(try machine.apply("s", .delete) == .deleted(revision: 309, deleted: false))
        #expect(machine.entries("t").count == 291)
        #expect(try machine.append("s", "anew") == .appended(index: 0, revision: 310))
    }

    @Test("pages are as long as asked and lead on")
    func pages() throws {
        var machine = Machine()
        for number in 0..<700 { #expect(try machine.append("s", "h\(number)") != .targetExists) }
        var seen: [UInt64] = []
        var next: UInt64?
        repeat {
            let query = SessionQuery.entries(session: Self.bytes("s"), startAfter: next, limit: 99, maxBytes: .max)
            guard case .entries(let entries, let after) = machine.state.answer(query) else { return }
            #expect(entries.count == 99 || after == nil)
            seen += entries.map(\.index)
            next = after
        } while next != nil && seen.count < 1000
        #expect(seen == Array(0..<700))
        // A page of bytes has at least one entry.
        let small = SessionQuery.entries(session: Self.bytes("s"), startAfter: 698, limit: 9, maxBytes: 1)
        guard case .entries(let entries, nil) = machine.state.answer(small) else {
            Issue.record("the last page leads on")
            return
        }
        #expect(entries.map(\.index) == [699])
        let beyond = SessionQuery.entries(session: Self.bytes("s"), startAfter: .max, limit: 9, maxBytes: 1)
        #expect(machine.state.answer(beyond) == .entries([], next: nil))
        #expect(machine.state.answer(.latest(session: Self.bytes("s"))) == .latest(machine.entries("s").last))
        #expect(machine.state.answer(.latest(session: Self.bytes("t"))) == .latest(nil))
    }

    @Test(
        "a log equals a plain array, whatever happens to it and its copies", .slow,
        arguments: 1...20 as ClosedRange<UInt64>)
    func model(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var logs: [(log: SessionLog, first: UInt64, model: [SessionEntry])] = [(SessionLog(), 0, [])]
        for step in 0..<3000 {
            let place = Int(random.next() % UInt64(logs.count))
            switch random.next() % 100 {
            case 0:
                if logs.count < 6 { logs.append(logs[place]) }
            case 1:
                let index = logs[place].first + random.next() % UInt64(logs[place].model.count + 2)
                // discarded: the chunks that went are counted elsewhere
                _ = logs[place].log.trim(before: index)
                let gone = min(Int(index - logs[place].first), logs[place].model.count)
                logs[place].model.removeFirst(gone)
                logs[place].first += UInt64(gone)
            default:
                // Now and then one that closes its chunk.
                let length = random.next() % 200 == 0 ? 70_000 : Int(random.next() % 40)
                let entry = Self.entry("h\(step)", code: String(repeating: "c", count: length))
                let encoded = entry.encode(timestamp: 7)
                let index = logs[place].log.append(count: encoded.count, following: 0) { $0.append(encoded.span) }.index
                #expect(index == logs[place].first + UInt64(logs[place].model.count), "seed \(seed)")
                logs[place].model.append(entry)
            }
            guard step % 100 == 0 else { continue }
            for (log, first, model) in logs {
                var found: [SessionEntry] = []
                log.forEach(from: 0) { index, encoded in
                    let logged = LoggedSessionEntry(index: index, stored: encoded)
                    #expect(logged.index == first + UInt64(found.count), "seed \(seed)")
                    found.append(logged.entry)
                    return true
                }
                #expect(found == model, "seed \(seed) step \(step)")
                #expect(log.indexes.last.map(log.entry)?.entry == model.last, "seed \(seed) step \(step)")
                // Its chunks are those of a log that was never cut.
                var fresh = SessionLog(first: first)
                for entry in model { fresh.append(entry.encode(timestamp: 7)) }
                #expect(
                    fresh.chunks.map(\.key) == log.chunks.map(\.key) && fresh.entriesHash == log.entriesHash,
                    "seed \(seed) step \(step)")
            }
        }
    }

    @Test("forks share memory, also after a start from a snapshot, and what they share counts once", .slow)
    func sharing() throws {
        var machine = Machine()
        let code = String(repeating: "c", count: 2000)
        for number in 0..<2000 {
            // discarded: it is the next one
            _ = try machine.apply("s", .append(Self.entry("h\(number)", code: code), expecting: .anything))
        }
        let alone = machine.state.sessionLogs.bytes
        for number in 0..<20 {
            #expect(
                try machine.apply("s", .fork(to: Self.bytes("t\(number)"), through: 1000))
                    == .forked(revision: UInt64(2001 + number)))
        }
        let shared = machine.state.sessionLogs.bytes
        // Each has a chunk of its own, to which its next entry is added.
        #expect(shared - alone < 20 * 1 << 20 / 4, "20 forks of 2 MB take \(shared - alone) bytes")
        let loaded = try machine.state.restored()
        let logs = loaded.sessionLogs
        #expect(logs.bytes == shared)
        let (s, t) = (try #require(logs.get(Self.bytes("s"))), try #require(logs.get(Self.bytes("t7"))))
        #expect(t.closedChunks.count > 10 && zip(s.chunks, t.closedChunks).allSatisfy { $0 === $1 })
        for name in ["s"] + (0..<20).map({ "t\($0)" }) {
            #expect(try machine.apply(name, .delete) != .deleted(revision: machine.state.lastApplied, deleted: false))
        }
        #expect(machine.state.sessionLogs.bytes == 0)
    }

    @Test("whatever changes a log is told once, in order")
    func changes() throws {
        var machine = Machine()
        #expect(try machine.append("s", "h0") == .appended(index: 0, revision: 1))
        #expect(try machine.append("s", "h1") == .appended(index: 1, revision: 2))
        #expect(try machine.append("s", "h1", expecting: .empty) == .headMismatch(head: Self.bytes("h1")))
        #expect(try machine.apply("s", .fork(to: Self.bytes("t"))) == .forked(revision: 4))
        #expect(try machine.apply("s", .trim(before: 1)) == .trimmed(revision: 5, removed: 1))
        #expect(try machine.apply("s", .trim(before: 1)) == .trimmed(revision: 6, removed: 0))
        #expect(try machine.apply("s", .delete) == .deleted(revision: 7, deleted: true))
        let start = EventPosition(revision: 1, number: 0)
        guard
            case .page(let changes, let next) = machine.state.resourceChanges(
                after: EventPosition(revision: 0, number: .max), limit: 9)
        else {
            Issue.record("the history is not whole")
            return
        }
        #expect(changes.map(\.position.revision) == [1, 2, 4, 5, 7])
        #expect(changes.map(\.kind) == [.created, .updated, .created, .updated, .removed])
        #expect(changes.map { String(decoding: $0.resource.name, as: UTF8.self) } == ["s", "s", "t", "s", "s"])
        #expect(next == EventPosition(revision: 7, number: .max))
        guard case .page(let later, _) = machine.state.resourceChanges(after: start, limit: 1) else { return }
        #expect(later.map(\.position.revision) == [2])
    }

    @Test("an entry and the tags of its heap come together, or neither does")
    func tagsComeWithTheEntry() throws {
        var machine = Machine()
        let tags = (0..<200).map { HeapTag(key: Self.bytes("\(1000 + $0)"), value: []) }
        let more = tags.map { HeapTag(key: $0.key + [0x61], value: []) }
        #expect(
            try machine.apply("s", .append(Self.entry("h"), expecting: .anything, tags: tags))
                == .appended(index: 0, revision: 1))
        #expect(machine.state.answer(HeapQuery.tags(heap: Self.bytes("h"))) == .tags(tags))
        let command = Command(
            .session(SessionCommand(Self.bytes("s"), .append(Self.entry("h"), expecting: .anything, tags: more))))
        let payload = Command.payload(timestamp: 1, commandBytes: command.encode())
        #expect(machine.state.apply(LogEntry(term: 1, index: 2, kind: .command, payload: payload)) == .heap(.tooMany))
        #expect(machine.entries("s").count == 1)
    }

    @Test("a search finds what the code contains, a bounded piece at a time", .slow, arguments: [false, true])
    func search(newestFirst: Bool) throws {
        var machine = Machine()
        var expected: [UInt64] = []
        for index in 0..<5000 as Range<UInt64> {
            let isOne = index % 1000 == 7
            if isOne { expected.append(index) }
            #expect(
                try machine.apply("s", .append(Self.entry("h", code: isOne ? "a needle" : "hay"), expecting: .anything))
                    == .appended(index: index, revision: index + 1))
        }
        #expect(try machine.apply("s", .trim(before: 8)) == .trimmed(revision: 5001, removed: 8))
        expected.removeFirst()
        var found: [UInt64] = []
        var next: UInt64?
        var pages = 0
        repeat {
            let query = SessionQuery.search(
                session: Self.bytes("s"), text: Self.bytes("needle"), startAfter: next, limit: 2, maxBytes: .max,
                newestFirst: newestFirst)
            guard case .entries(let entries, let last) = machine.state.answer(query) else { return }
            #expect(entries.count <= 2)
            found += entries.map(\.index)
            next = last
            pages += 1
        } while next != nil && pages < 10
        #expect(found == (newestFirst ? expected.reversed() : expected))
        #expect(pages >= 3)
    }
}

extension SessionAnswer {
    /// The names of a page that is the last one.
    fileprivate var names: [String]? {
        guard case .names(let names, nil) = self else { return nil }
        return names.map { String(decoding: $0, as: UTF8.self) }
    }
}
