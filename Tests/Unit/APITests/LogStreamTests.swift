import Bytes
import HTTP
import StateMachine
import Testing

@testable import API

struct LogStreamTests {
    let world = StreamWorld()
    let two = #""append":[{"data":1},{"data":2}]"#

    @Test("An append reaches the readers of its log without a tick, and every event has an id")
    func events() throws {
        let lease = try world.lease("a")
        try world.write(#""writer":true"#, lease)
        let (sse, poll) = (try world.read("live=sse&values=true"), try world.read("live=long-poll&values=true"))
        try world.ask("POST /v1/sessions/r1", "{\(two)}")
        #expect(sse.events.map(\.name) == ["control"] && poll.head == nil)
        try world.write(#""writer":true,"# + two, lease)
        #expect(sse.batches == ["[1,2]"] && poll.text == "[1,2]" && poll["Stream-Up-To-Date"] == "true")
        #expect(sse.events.dropFirst().map(\.id) == [poll.offset, poll.offset])
        world.pass(seconds: 10)
        #expect(sse.events.count == 4)
        try world.write(#""writer":true,"close":true,"append":[{"data":3}]"#, lease)
        #expect(sse.ending == .complete && sse.events.last?.data.hasSuffix(#""streamClosed":true}"#) == true)
        #expect(try world.read("live=sse&values=true&offset=-1", "Last-Event-ID: \(poll.offset)").batches == ["[3]"])
        #expect(try world.read("live=sse", "Last-Event-ID: \(sse.offset)").status == 204)
        #expect(try world.read("values=true&other=1&lastEventId=\(poll.offset)").text == "[3]")
        #expect(try world.read("values=true&offset=now", "Last-Event-ID: -1").text == "[1,2,3]")
        #expect(world.streams.count == 0 && world.openCalls.count == 0)
    }

    @Test("Steps of any size give the same JSON", arguments: [1, 2, 3, 5, 64, 4096])
    func steps(size: Int) throws {
        world.limits.stepBytes = size
        let text = #""é\u2028\"\n😀\u0085""#
        try world.write(#""append":[{"id":"i","data":[\#(text)]},{"data_text":\#(text)}]"#)
        try world.ask("POST /v1/sessions/r/entries", #"{"output_heap":"h","code":\#(text),"meta":{"a":\#(text)}}"#)
        let items = #"{"id":"i","data":[\#(text)]},{"data_text":\#(text)},{"code":\#(text),"meta":{"a":\#(text)}}"#
        #expect(try world.read("fields=id,data,code,meta").text == "[\(items)]")
        let batches = try world.read("fields=id,data,code,meta&live=sse").batches
        #expect(batches.map { $0.dropFirst().dropLast() }.joined(separator: ",") == items)
    }

    @Test("As a value, data_text is JSON if a browser can parse it")
    func opaqueValues() throws {
        try world.write(#""append":[{"data_text":"\"\\ud83d\""},{"data_text":"NaN"},{"data_text":"[\n]"}]"#)
        #expect(try world.read("values=true").text == #"["\ud83d","NaN","[\n]"]"#)
    }

    @Test("Only the last page of a closed log says so, and a repeated final poll is delayed")
    func pages() throws {
        world.limits.pageBytes = 1
        try world.write(two + #","close":{"reason":"a\nb","stopped":true}"#)
        let first = try world.read("values=true")
        #expect(first.text == "[1]" && first["Stream-Closed"] == nil && first["Stream-Up-To-Date"] == nil)
        let last = try world.read("values=true&offset=\(first.offset)")
        #expect(last.text == "[2]" && last["Stream-Stopped"] == "true" && last["Stream-Close-Reason"] == "a%0Ab")
        #expect(try world.read("values=true&start_after=0").text == "[2]" && world.read("offset=now").text == "[]")
        let poll = try world.read("live=long-poll&offset=\(last.offset)")
        let again = try world.read("live=long-poll&offset=\(last.offset)&cursor=\(poll["Stream-Cursor"] ?? "")")
        #expect(poll.status == 204 && poll["Stream-Closed"] == "true" && again.head == nil)
        world.pass(seconds: 1)
        #expect(again.status == 204)
    }

    @Test("An offset of another epoch or cluster, or outside the log, is gone")
    func offsets() throws {
        try world.write(two)
        let (offset, sse) = (try world.read("").offset, try world.read("live=sse"))
        #expect(try world.read("offset=\(offset.dropLast())1").text.contains("log_reset"))
        #expect(try world.read("start_after=\(UInt64.max)").status == 410 && world.read("offset=7").status == 400)
        try world.write(#""truncate":1,"# + two)
        #expect(try world.read("offset=\(offset)").text.contains("log_reset"))
        #expect(sse.events.last?.name == "failed" && sse.ending == nil)
        world.pass(seconds: 2)
        #expect(sse.events.count { $0.name == "failed" } == 1 && sse.ending == .incomplete)
        try world.ask("DELETE /v1/sessions/r/entries?before=2")
        #expect(try world.read("start_after=0").text.hasSuffix(#""code":"log_trimmed","first_index":2}"#))
        try world.ask("DELETE /v1/sessions/r")
        #expect(try world.read("offset=\(offset)&wait=5").status == 404)
    }

    @Test("A reader waits for the log to appear, and a poll ends after 20 s or when its client leaves")
    func waiting() throws {
        let (short, long) = (try world.read("wait=1"), try world.read("wait=5&offset=now&values=true"))
        world.pass(seconds: 2)
        try world.write(two)
        #expect(short.status == 404 && long.text == "[1,2]")
        let polls = try (0..<2).map { _ in try world.read("live=long-poll&offset=now") }
        polls[0].hasClientLeft = true
        world.pass(seconds: 19)
        #expect(polls.map(\.status) == [204, nil])
        world.pass(seconds: 1)
        #expect(polls[1].status == 204 && polls[1].offset == long.offset)
    }

    @Test("A lost writer fails its readers after the last entry, unless they wait for its successor")
    func lostWriter() throws {
        try world.write(#""writer":true,"# + two, try world.lease("a"))
        let patient = try world.read("live=sse&wait=5&values=true")
        try world.release("a")
        let (sse, page) = (try world.read("live=sse&values=true"), try world.read(""))
        #expect(page["Stream-Writer"] == "lost" && page["Stream-Closed"] == nil)
        let resumed = try world.read("live=sse&wait=1", "Last-Event-ID: \(page.offset)")
        world.pass(seconds: 2)
        #expect(sse.batches == ["[1,2]"] && sse.text.contains("writer_lost") && sse.ending == .incomplete)
        #expect(resumed.status == 409 && patient.text.contains("writerLost") && patient.ending == nil)
        try world.write(#""writer":true,"close":true,"# + two, try world.lease("a"))
        #expect(patient.batches == ["[1,2]", "[1,2]"] && patient.ending == .complete)
    }

    @Test("A node that is cut off serves no new reader, and ends the others")
    func cutOff() throws {
        try world.write(two)
        let (sse, poll) = (try world.read("live=sse"), try world.read("live=long-poll&offset=now"))
        world.pass(seconds: 8)
        #expect(sse.ending == nil && poll.head == nil)
        world.isCutOff = true
        let (page, browser) = (try world.read(""), try world.read("live=sse", "Accept: text/event-stream"))
        world.pass(seconds: 4)
        #expect(sse.text.hasSuffix("retry: 1000\n\n") && sse.ending == .complete && poll.status == 503)
        #expect(page.head == nil)
        world.openCalls.finishStopping()
        #expect(page.status == 503 && browser.status == 200 && browser.text == "retry: 1000\n\n")
    }

    @Test("A stalled reader gets one step, and is reset if its entry disappears", arguments: ["", "live=sse"])
    func stalled(query: String) throws {
        world.limits.stepBytes = 500
        try world.write(#""append":[{"data":"\#(String(repeating: "x", count: 15_000))"}]"#)
        let client = try world.read(query, capacity: 1)
        try world.write(#""truncate":0,"# + two)
        #expect(client.body.count < 1000 && client.ending == nil)
        client.capacity = .max
        world.streams.resume(try #require(client.stream))
        world.settle()
        #expect(client.ending == .aborted)
    }

    @Test("A reader needs access to the log")
    func access() throws {
        try world.write(two)
        world.api.caller = .nobody
        #expect(try world.read("").status == 403)
    }
}
