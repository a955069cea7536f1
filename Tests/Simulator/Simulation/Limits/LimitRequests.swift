import Bytes
import StateMachine

/// The writes of every API, with names, values and counts at the limits in docs/reference/limits.md.
struct LimitRequests {
    enum Request {
        /// - Parameter 0: a method and a target.
        case rest(String, body: String = "", isIdempotent: Bool = true)
        case mcp(tool: String, arguments: String)
        case etcd(method: String, message: String)
    }

    /// Makes a request, from the state after the earlier ones.
    typealias Step = (StateMachine) -> Request

    static let maxValueSize = 64 << 10

    let draw: LimitDraws

    /// All but those of tokens.
    var writes: [Step] { [keys, sessions, heaps, jobs, foreignJobs, tools, etcd].flatMap(\.self) }

    private var keys: [Step] {
        func puts(_ limit: Int) -> String {
            draw.list(128) { #"{"put":{"key":\#(draw.json($0 < 4 ? limit : 8, prefix: "t\($0)")),"value":"v"}}"# }
        }
        let name = draw.text(512)
        func lease(_ state: StateMachine) -> String {
            "\(LimitDraws.url(name));\(state.lease(Array(name.utf8))?.token ?? 1)"
        }
        let grant = #"{"owner":\#(draw.json(512)),"value":\#(draw.json(4096)),"ttl":86400}"#
        return [
            { _ in .rest("PUT /v1/kv/\(draw.url(1024))", body: draw.text(Self.maxValueSize)) },
            { _ in .rest("PUT /v1/kv/\(draw.url(509))?ttl=86400") },
            { _ in .rest("POST /v1/txn", body: #"{"then":[\#(puts(1024))]}"#) },
            { _ in .rest("POST /v1/txn?ttl=86400", body: #"{"then":[\#(puts(509))]}"#) },
            { _ in .rest("POST /v1/txn", body: #"{"then":[{"get":{"key":\#(draw.json(1024))}}]}"#) },
            { _ in .rest("PUT /v1/leases/\(LimitDraws.url(name))", body: grant) },
            { .rest("PUT /v1/kv/\(draw.url(509))?lease=\(lease($0))") },
            { .rest("POST /v1/txn?lease=\(lease($0))", body: #"{"then":[\#(puts(509))]}"#) },
            { _ in .rest("DELETE /v1/kv?prefix=\(draw.url(1024, prefix: "t0"))") },
        ]
    }

    private var sessions: [Step] {
        func write() -> String {
            let messages = draw.list(1000) { $0 == 0 ? #"{"id":\#(draw.json(512)),"data":1}"# : #"{"data":1}"# }
            let keys = #"[{"put":{"key":\#(draw.json(1024, prefix: "s")),"value":"v"}}]"#
            return #"{"append":[\#(messages)],"set":{\#(draw.json(512)):1},"ttl":3153600000,"keys":\#(keys)}"#
        }
        func step() -> String {
            let heaps = ["input_heap", "output_heap", "output_fs"].map { #""\#($0)":\#(draw.json(512))"# }
            return #"{\#(heaps.joined(separator: ",")),"code":"c","tags":{\#(draw.json(256)):\#(draw.json(4096))}}"#
        }
        var log: String { "/v1/sessions/\(draw.url(512))" }
        return [
            { _ in .rest("POST \(log)", body: write()) },
            { _ in .rest("POST \(log)/entries", body: step()) },
            { _ in .rest("POST \(log)/fork", body: #"{"to":\#(draw.json(512, prefix: "f"))}"#) },
            { _ in
                .rest(
                    "POST \(log)/stage", body: #"{"id":\#(draw.json(512)),"append":[{"data":1}]}"#, isIdempotent: false)
            },
            { _ in
                .rest(
                    "POST /v1/sessions/\(draw.url(512, prefix: "c"))", body: #"{"close":{"reason":\#(draw.json(512))}}"#
                )
            },
            { _ in .rest("DELETE /v1/sessions?prefix=\(draw.url(512, prefix: "f"))") },
        ]
    }

    private var heaps: [Step] {
        func tags() -> String {
            draw.list(256) { "\(draw.json($0 == 0 ? 256 : 8, prefix: "\($0)-")):\(draw.json($0 == 0 ? 4096 : 1))" }
        }
        var heap: String { "/v1/heaps/\(draw.url(512, prefix: "h"))" }
        var contents: String { #"{"heap":\#(draw.json(512)),"text":"t","mime_type":\#(draw.json(255, prefix: "a/"))}"# }
        return [
            { _ in .rest("PUT \(heap)/tags", body: "{\(tags())}") },
            { _ in .rest("PATCH \(heap)/tags", body: "{\(tags())}") },
            { _ in .mcp(tool: "write_heap", arguments: contents) },
            { _ in .mcp(tool: "write_heap", arguments: #"{"heap":"p","text":"p"}"#) },
            { _ in .rest("POST \(heap)/compose", body: #"{"parts":[\#(draw.list(1000) { _ in #""p""# })]}"#) },
        ]
    }

    private var jobs: [Step] {
        let name = draw.text(200)
        let queue = "/v1/queues/\(LimitDraws.url(name))"
        func id(_ number: Int) -> String { draw.json(number < 4 ? 512 : 8, prefix: "\(number)-") }
        func claim(_ more: String) -> Request {
            .rest("POST \(queue)/claim", body: #"{"worker":\#(draw.json(128)),"lease_ttl":86400,\#(more)}"#)
        }
        func outcomes(_ state: StateMachine) -> String {
            let token = state.lastClaim(in: name)
            return ["error", "fatal", "died"].enumerated().map {
                #"{"id":\#(id($0)),"token":\#(token),"result":"\#($1)","reason":\#(draw.json(1000))}"#
            }.joined(separator: ",")
        }
        return [
            { _ in
                .rest("POST \(queue)/jobs", body: #"{"jobs":[\#(draw.list(1000) { #"{"id":\#(id($0)),"data":1}"# })]}"#)
            },
            { _ in claim(#""count":8"#) },
            { claim(#""count":0,"outcomes":[\#(outcomes($0))]"#) },
            { _ in .rest("POST \(queue)/jobs/\(draw.url(512, prefix: "1-"))/retry") },
            { _ in .rest("DELETE \(queue)/jobs/\(draw.url(512, prefix: "3-"))") },
        ]
    }

    /// Jobs that a client stores as keys, with the longest that etcd's API allows.
    private var foreignJobs: [Step] {
        let root = "queues/foreign/"
        let folders = ["live/running/", "live/ready/", "live/delayed/0000000000000001/", "failed/"]
        let stored = folders.enumerated().flatMap { number, folder -> [Step] in
            let id = draw.text(4096 - root.utf8.count - folder.utf8.count, prefix: "\(number)")
            return [root + "jobs/" + id, root + folder + id].map { key in
                { _ in .etcd(method: "KV/Put", message: #"{"key":\#(LimitDraws.base64(key)),"value":"e30="}"#) }
            }
        }
        return stored + [
            { _ in .rest("POST /v1/queues/foreign/claim", body: #"{"worker":"w","count":0}"#) },
            { _ in .rest("POST /v1/queues/foreign/claim", body: #"{"worker":"w","count":1000}"#) },
            { _ in .rest("DELETE /v1/queues/foreign/jobs?prefix=3") },
        ]
    }

    private var tools: [Step] {
        func name() -> String { draw.json(512, prefix: "m") }
        func call(_ tool: String, _ members: String) -> Request {
            .mcp(tool: tool, arguments: #"{\#(members),"idempotency_key":\#(draw.json(255, prefix: draw.serial()))}"#)
        }
        return [
            { _ in call("put_key", #""key":\#(draw.json(1024, prefix: "m")),"value":"v""#) },
            { _ in
                call("acquire_lease", #""name":\#(name()),"owner":\#(name()),"ttl":86400,"value":\#(draw.json(4096))"#)
            },
            { _ in call("append_session_entry", #""session":\#(name()),"output_heap":\#(name()),"code":"c""#) },
            { _ in
                call(
                    "write_session", #""session":\#(name()),"append":[{"id":\#(name()),"data":1}],"set":{\#(name()):1}"#
                )
            },
            { _ in call("fork_session", #""from":\#(name()),"to":\#(draw.json(512, prefix: "n"))"#) },
            { _ in call("merge_heap_tags", #""heap":\#(name()),"tags":{\#(draw.json(256)):\#(draw.json(4096))}"#) },
        ]
    }

    private var etcd: [Step] {
        let lease = draw.serial()
        func put(_ prefix: String, _ limit: Int = 4096) -> String {
            #"{"key":\#(draw.base64(limit, prefix: prefix)),"lease":\#(lease),"prev_kv":true}"#
        }
        func puts() -> String { draw.list(128) { #"{"request_put":\#(put("e\($0)-", $0 < 4 ? 4096 : 8))}"# } }
        return [
            { _ in .etcd(method: "Lease/LeaseGrant", message: #"{"ID":\#(lease),"TTL":9000000000}"#) },
            { _ in .etcd(method: "KV/Put", message: put("e")) },
            { _ in .etcd(method: "KV/Txn", message: #"{"success":[\#(puts())]}"#) },
            { _ in
                .etcd(method: "KV/DeleteRange", message: #"{"key":\#(draw.base64(4096, prefix: "e")),"prev_kv":true}"#)
            },
        ]
    }

    var tokens: [Step] {
        let secret = #""id":"\#(String(repeating: "a", count: 16))","sha256":"\#(String(repeating: "b", count: 64))""#
        let rules = draw.list(128) { draw.json($0 < 32 ? 1027 : 16, prefix: "kv/\($0)-") }
        return [
            { _ in .rest("POST /v1/tokens", body: #"{"name":"admin",\#(secret),"admin":true}"#, isIdempotent: false) },
            { _ in
                let other = secret.replacing("aa", with: "cc")
                return .rest(
                    "POST /v1/tokens", body: #"{"name":\#(draw.json(63)),\#(other),"write":[\#(rules)]}"#,
                    isIdempotent: false)
            },
        ]
    }
}

extension StateMachine {
    /// The token of the latest claim that still holds a job of a queue.
    fileprivate func lastClaim(in queue: String) -> UInt64 {
        let prefix = QueueLayout(Array(queue.utf8)).root
        var token: UInt64 = 1
        forEachLease(from: prefix) { name, lease in
            if name.starts(with: prefix) { token = max(token, lease.token) }
            return name.starts(with: prefix)
        }
        return token
    }
}
