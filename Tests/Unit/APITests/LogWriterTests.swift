import HTTP
import Raft
import ReplicaTypes
import Requests
import StateMachine
import Testing

@testable import API

struct LogWriterTests {
    let world = StreamWorld()
    let token = #""append":[{"data":1}]"#

    private func expectEntriesFixed(by code: String) throws {
        try world.ask("POST /v1/sessions/r/stage", #"{"id":"s"}"#)
        let before = try world.ask("GET /v1/sessions/r")
        for members in [token, #""truncate":0"#, #""staged":{"id":"s","count":0}"#, token + #","close":true"#] {
            #expect(try world.write(members + #","keys":[{"put":{"key":"k","value":"v"}}]"#).contains(code))
        }
        #expect(try world.ask("POST /v1/sessions/r/entries", #"{"output_heap":"h","code":""}"#).contains(code))
        #expect(try world.ask("GET /v1/sessions/r") == before && world.ask("GET /v1/kv/k").hasPrefix("404"))
        #expect(try world.write(#""set":{"a":1},"ttl":60"#).hasPrefix("200"))
        try world.ask("POST /v1/sessions/r/fork", #"{"to":"f"}"#)
        #expect(try world.ask("GET /v1/sessions/f").contains(#""closed":null,"writer":null"#))
    }

    @Test("Closing advances the revision and is final")
    func closed() throws {
        try world.write(token)
        #expect(try world.write(#""close":{"reason":"done"}"#).contains(#""revision":\#(world.api.lastApplied),"#))
        #expect(try world.write(#""close":{"stopped":true}"#).hasPrefix("200"))
        #expect(try world.ask("GET /v1/sessions/r").contains(#""closed":{"reason":"done","stopped":false}"#))
        try expectEntriesFixed(by: "log_closed")
    }

    @Test("Only the writer changes a bound log, or a successor after its lease has ended")
    func bound() throws {
        let (first, second, batch) = (try world.lease("a"), try world.lease("b"), #""writer":true,"# + token)
        #expect(try world.write(batch).hasPrefix("400") && world.write(batch, first).hasPrefix("200"))
        try expectEntriesFixed(by: "log_has_writer")
        #expect(try world.write(batch, second).hasPrefix("409") && world.write(#""writer":false"#).hasPrefix("409"))
        try world.release("a")
        #expect(try world.ask("GET /v1/sessions/r").contains(#""lost":true"#) && world.write(token).hasPrefix("409"))
        #expect(try world.write(batch, second).hasPrefix("200") && world.write(batch, first).contains("lease_lost"))
        #expect(try world.write(#""writer":false"#, second).hasPrefix("200") && world.write(token).hasPrefix("200"))
    }

    @Test("A close by another caller is a stop, which the writer learns at its next write")
    func stopped() throws {
        let lease = try world.lease("a")
        try world.write(#""writer":true"#, lease)
        try world.write(#""close":true"#)
        #expect(try world.ask("GET /v1/sessions/r").contains(#""stopped":true},"writer":null"#))
        #expect(try world.write(#""writer":true,"close":true"#, lease, #"If-Match: "1""#).contains("log_closed"))
    }

    @Test("A writer's appends advance the revision, but stay out of the history")
    func history() throws {
        let lease = try world.lease("a")
        try world.write(#""writer":true"#, lease)
        let revision = world.api.lastApplied
        for status in ["200", "412"] {
            #expect(try world.write(#""writer":true,"# + token, lease, "If-Match: \"\(revision)\"").hasPrefix(status))
        }
        let page = world.api.state.resourceChanges(after: .endOf(revision: revision), limit: 10)
        guard case .page(let changes, _) = page else { throw NoRequest(text: "\(page)") }
        #expect(changes.isEmpty)
    }

    @Test("Reads report the store's revision, and a watch can name exactly one log")
    func watching() throws {
        try world.write(token)
        try world.ask("POST /v1/sessions/r1", "{\(token)}")
        for path in ["sessions", "sessions/r", "sessions/r/entries", "sessions/none", "heaps", "heaps/h/tags"] {
            let headers = try world.api.ask("GET /v1/\(path)").headers
            #expect(headers.first { $0.name == "Raftd-Revision" }?.value == "\(world.api.lastApplied)")
        }
        let routes = Routes.of()
        let scopes = try Watch.scopes(try routes.admit(try request("GET /v1/watch?session=r", to: routes)).1)
        let page = world.api.state.feed(of: scopes, after: .endOf(revision: 0), limit: 10, maxBytes: .max)
        guard case .page(let events, _) = page else { throw NoRequest(text: "\(page)") }
        #expect(events.count == 1)
    }
}
