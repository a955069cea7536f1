import Raft
import Testing
import Tiers

@testable import StateMachine

@Suite struct SearchTests {
    private var log = Applied()
    private var mode: SearchMode = .substring

    init() { log.apply(.upgrade(to: .v9)) }

    private mutating func write(_ name: String, _ messages: [String], isOpaque: Bool = false) {
        var write = SessionWrite()
        write.messages = messages.map { SessionMessage(data: Array($0.utf8), isOpaque: isOpaque) }
        log.apply(.session(SessionCommand(Array(name.utf8), .write(write))), at: log.machine.lastApplied)
    }

    private mutating func truncate(_ name: String, to count: UInt64) {
        var write = SessionWrite()
        write.truncation = count
        log.apply(.session(SessionCommand(Array(name.utf8), .write(write))), at: log.machine.lastApplied)
    }

    private func page(_ text: String, prefix: String = "", after cursor: String? = nil, limit: Int = 1000)
        -> (matches: [SessionSearch.Match], next: String?)
    {
        let start = cursor.flatMap { SessionSearch.Cursor(text: Array($0.utf8)) }
        let search = SessionSearch(
            for: Array(text.utf8), mode: mode, prefix: Array(prefix.utf8), after: start, limit: limit)
        guard case .matches(let matches, let next) = log.machine.answer(.matches(search)) else { return ([], nil) }
        return (matches, next.map { String(decoding: $0.text, as: UTF8.self) })
    }

    /// `NAME#INDEX` of all matches, and the number of pages.
    private func all(_ text: String, prefix: String = "", limit: Int = 1000) -> (found: [String], pages: Int) {
        var (found, cursor): ([String], String?) = ([], nil)
        for pages in 1...1000 {
            let page = page(text, prefix: prefix, after: cursor, limit: limit)
            found += page.matches.map { "\(String(decoding: $0.session, as: UTF8.self))#\($0.index)" }
            guard page.next != nil else { return (found, pages) }
            cursor = page.next
        }
        return ([], 0)
    }

    @Test(arguments: [
        (#"{"content":"The Kettle"}"#, "kettle", true), (#"{"content":"say \"hi\""}"#, #""hi""#, true),
        (#"{"content" : "x"}"#, "content", false), (#"{"a":["\u00c9t\u00E9"]}"#, "ÉTÉ", true),
        (#""\ud83d\ude00!""#, "😀!", true), (#""Straße""#, "STRASSE", true), (#""ΟΔΟΣ""#, "οδος", true),
        (#""İstanbul""#, "istanbul", true), (#"["ket","tle"]"#, "kettle", false), (#""a\nb""#, "a\nb", true),
        (#""a\nb""#, "nb", false), (#"{"order":12345}"#, "12345", true), (#"{"a":null}"#, "null", false),
        (#""aaab""#, "aab", true), (#""C:\\u0041""#, #"\u0041"#, true), (#""茶壶""#, "壶", true),
    ])
    mutating func decodedValuesMatchInAnyCase(data: String, text: String, isFound: Bool) {
        write("c", [data])
        #expect(all(text).found == (isFound ? ["c#0"] : []))
    }

    @Test(arguments: [#"{"a":NaN,"b":"\ud800 Tea"}"#, "plain tea", #""tea \"#, #""tea \u12"#, #""tea \é""#])
    mutating func opaqueDataIsSearched(data: String) throws {
        write("c", [data], isOpaque: true)
        let match = try #require(page("tea").matches.first)
        #expect(String(validating: match.excerpt, as: UTF8.self) != nil)
    }

    @Test mutating func anExcerptIsCutBetweenCharacters() throws {
        let side = String(repeating: "茶", count: 200)
        write("c", [#""\#(side)ab tea c\#(side)""#])
        let excerpt = try #require(String(validating: page("TEA").matches.first?.excerpt ?? [], as: UTF8.self))
        #expect(excerpt.hasPrefix("…茶") && excerpt.hasSuffix("茶…") && excerpt.contains("tea") && excerpt.count < 80)
    }

    @Test(.slow, arguments: [1, 7, 1000]) mutating func pagesHaveEveryMatchOnceNewestFirst(limit: Int) {
        let filler = #""\#(String(repeating: "x", count: 600_000))""#
        write("u/long", [#""tea""#] + Array(repeating: filler, count: 8) + [#""tea""#])
        for number in 0..<300 { write("u/\(number)", [number % 100 == 0 ? #""tea""# : "1"]) }
        write("u/empty", [])
        write("v/other", [#""tea""#])
        let (found, pages) = all("tea", prefix: "u/", limit: limit)
        #expect(found == ["u/200#0", "u/100#0", "u/0#0", "u/long#9", "u/long#0"])
        #expect(pages >= 4, "each page is bounded")
    }

    @Test(arguments: [
        ("a **red** kettle", "kettle, red?", true), ("Zürich", "ZU\u{308}R", true), ("educate", "cat", false),
        ("3 or 14", "3.14", false), ("ｶﾞｲﾄﾞ", "ガイド", true), ("カイト", "ガイド", false), ("tea?", " ? ", false),
        ("é:;base64,cat é tea", "tea", true), ("data:image/png;base64,cat", "cat", false),
        ("这是**重要**的", "是重要的", true), ("用`Python`写", "用python写", true), ("**서울**에서", "서울에서", true),
    ])
    mutating func wordsMatchInAnySpelling(content: String, text: String, isFound: Bool) {
        mode = .words
        write("c", [#"{"role":"user","content":"\#(content)"}"#])
        #expect(all(text).found == (isFound ? ["c#0"] : []))
    }

    @Test(arguments: [
        (#"Result: {"a": "x\ny"}"#, "Result: {\"a\": \"x\ny\"}"), (#"[1, 'it\'s']"#, "[1, 'it's']"),
        (#""\u6771""#, #""東""#), (#"{"a": "[\"\\u6771\"]"}"#, #"{"a": "["東"]"}"#), (#"["a\tb\"#, "[\"a\tb\\"),
        (#"["C:\\new"] C:\new"#, #"["C:\new"] C:\new"#), (#""C:\new""#, #""C:\new""#), (#"["\d\n"]"#, #"["\d\n"]"#),
    ])
    func onlyTheEscapesOfEmbeddedDataAreDecoded(text: String, expected: String) {
        let decoded: ArraySlice<UInt8> = EmbeddedLiterals.decoded(in: ArraySlice(text.utf8))
        #expect(String(decoding: decoded, as: UTF8.self) == expected)
    }

    @Test mutating func deepNestingIsSearchedAndHidesNoRole() {
        mode = .words
        let deep = String(repeating: #"{"a":"#, count: 5000) + #""tea""# + String(repeating: "}", count: 5000)
        write("c", [deep, #"{"content":\#(deep),"role":"system"}"#], isOpaque: true)
        #expect(all("tea").found == ["c#0"])
    }

    @Test(.slow) mutating func aCursorCarriesTheFoundWordsUntilItsLogIsTruncated() throws {
        mode = .words
        write("c", [#""red""#])
        for _ in 0..<5 { write("c", Array(repeating: "1", count: 1000)) }
        write("c", [#""kettle""#])
        let cursor = try #require(page("red kettle").next)
        #expect(page("red kettle", after: cursor).matches.map(\.index) == [0])
        truncate("c", to: 1)
        #expect(page("red kettle", after: cursor).matches.isEmpty)
    }

    @Test(.slow, arguments: [(1000, 16, 41), (4, 2, 4)])
    mutating func aPageTakesBoundedStepsThatOutliveTheirLogs(limit: Int, steps: Int, count: Int) {
        for number in (0..<4200).reversed() { write("\(number)", [number % 100 == 0 ? #""tea""# : "1"]) }
        var page = SearchPage(SessionSearch(for: Array("tea".utf8), mode: .words, prefix: [], after: nil, limit: limit))
        for number in 1...steps {
            guard case .unscanned(let step) = log.machine.answer(page.nextStep) else { break }
            truncate("0", to: 0)
            let (matches, next) = step.scan()
            page.add(matches, next: next)
            #expect(page.isComplete == (number == steps))
        }
        let found: Int? = if case .matches(let matches, _?) = page.answer { matches.count } else { nil }
        #expect(found == count)
    }

    @Test mutating func repliesAreSkippedUnlessThePrefixNamesThem() {
        write("c/@raftd/replies/1", [#""tea""#])
        write("c", [#""tea""#])
        #expect(all("tea").found == ["c#0"] && all("tea", prefix: "c/@raftd/").found.count == 1)
    }

    @Test mutating func otherLogsBesideTheAttachmentsAreFound() {
        for name in ["replies", "paused", "notes", "paused-jobs"] { write("c/@raftd/\(name)", [#""tea""#]) }
        #expect(all("tea").found.sorted() == ["c/@raftd/notes#0", "c/@raftd/paused-jobs#0"])
    }

    @Test mutating func aCursorDoesNotLeadOutOfThePrefix() {
        write("other", [#""tea""#])
        #expect(page("tea", prefix: "own", after: "99/99.99:other").matches.isEmpty)
    }
}
