import Bytes
import HTTP
import StateMachine

/// Imports one key. What only etcd's API can write takes that: a binary or long key, a large value, a long TTL.
final class KeyImport: ImportTask {
    private enum Step { case put, compare, etcdGrant, etcdPut }

    let line: Int
    let record: KeyRecord
    private(set) var outcome: Import.Outcome?
    private(set) var deletion: HTTPClientRequest?
    /// Becomes `nothing` if the version that it replaces is gone.
    private var replaced: WritePolicy.Replaced
    private let isDryRun: Bool
    private var step: Step = .put
    /// Set until the heap that the key names was found. Without it, the key would be an unreadable file.
    private var uncheckedFile: StoredFile?
    private var etcdLease: JSONValue = "0"
    /// The REST API's error, which names the limit.
    private var rejection: ExportFailure?

    init(_ record: KeyRecord, line: Int, _ policy: WritePolicy) {
        self.record = record
        self.line = line
        replaced = policy.replaced
        isDryRun = policy.isDryRun
        uncheckedFile = StoredFile(record).flatMap { $0.isInClientFolder ? $0 : nil }
        if isDryRun { step = .compare }
        guard !Key.isText(record.key) || record.key.count > Key.maximumCount else { return }
        if isDryRun { outcome = .imported } else { useEtcd() }
    }

    func request() -> HTTPClientRequest? {
        guard outcome == nil else { return nil }
        if let uncheckedFile { return uncheckedFile.firstByteRequest }
        switch step {
        case .put:
            let query = record.ttl.map {
                "?ttl=" + String(decoding: JSONValue(milliseconds: $0).encoded, as: UTF8.self)
            }
            // No idempotency key: a large import would fill their table, and a retry writes the same value.
            let headers: [HTTPHeader] =
                switch replaced {
                case .nothing: [HTTPHeader("If-None-Match", "*")]
                case .anything: []
                case .version(let revision, _): [.ifMatch(revision)]
                }
            return HTTPClientRequest(.put, path + (query ?? ""), headers: headers, body: record.value)
        case .compare: return HTTPClientRequest(.get, path)
        case .etcdGrant: return .post("/v3/lease/grant", Array(#"{"TTL":\#(((record.ttl ?? 0) + 999) / 1000)}"#.utf8))
        case .etcdPut:
            let put: JSONValue = ["key": key, "value": .string(Base64.encode(record.value)), "lease": etcdLease]
            let comparisons: [JSONValue] =
                switch replaced {
                case .nothing: [["key": key, "target": "CREATE", "result": "EQUAL", "create_revision": "0"]]
                case .anything: []
                case .version(_, let value):
                    [["key": key, "target": "VALUE", "result": "EQUAL", "value": .string(Base64.encode(value))]]
                }
            let transaction: JSONValue = [
                "compare": .array(comparisons), "success": [["request_put": put]],
                "failure": [["request_range": ["key": key]]],
            ]
            return .post("/v3/kv/txn", transaction.encoded)
        }
    }

    func take(_ response: HTTPClientResponse) throws {
        if let file = uncheckedFile.take() { return try takeHeap(of: file, response) }
        switch step {
        case .put where response.status.hundreds == 2:
            outcome = .imported
            guard replaced == .nothing, let revision = response.object["revision"]?.uint64 else { return }
            deletion = HTTPClientRequest(.delete, path, headers: [.ifMatch(revision)])
        case .put where response.status == .preconditionFailed: step = .compare
        case .put where response.rejectsItem:
            rejection = response.failure
            useEtcd()
        case .compare where response.status == .notFound:
            replaced = .nothing
            if isDryRun { outcome = .imported } else { step = .put }
        case .compare where response.status == .ok:
            compare(with: response.body)
            guard isDryRun, case .version(let revision, _) = replaced else { return }
            if response.headers.first("etag") == "\"\(revision)\"" { outcome = .imported }
        case .etcdGrant where response.status == .ok:
            etcdLease = response.object["ID"] ?? etcdLease
            step = .etcdPut
        case .etcdPut where response.status == .ok: takeTransaction(response.object)
        default:
            guard response.rejectsItem || rejection != nil else { throw response.failure }
            outcome = .rejected((rejection ?? response.failure).at(line: line))
        }
    }

    private var path: String { "/v1/kv/\(record.key.percentEncoded)" }
    /// As etcd's API has it.
    private var key: JSONValue { .string(Base64.encode(record.key)) }

    private func takeHeap(of file: StoredFile, _ response: HTTPClientResponse) throws {
        guard response.status != .partialContent, response.status != .rangeNotSatisfiable else { return }
        guard response.status == .notFound else { throw response.failure }
        let reason = "it is a file whose heap \(Array(file.heap.utf8).shown) is missing: export the file from a backup"
        outcome = .rejected(ExportFailure(reason).at(line: line))
    }

    private func takeTransaction(_ result: JSONObject) {
        guard result["succeeded"]?.bool == true else {
            let range = result["responses"]?.array?.first?.object?["response_range"]?.object
            guard let stored = range?["kvs"]?.array?.first?.object else {
                if replaced == .nothing { outcome = .differs }
                return replaced = .nothing
            }
            return compare(with: Base64.decode(stored["value"]?.string ?? ""))
        }
        outcome = .imported
        guard replaced == .nothing, let revision = result["header"]?.object?["revision"] else { return }
        let isUnchanged: JSONValue = ["key": key, "target": "MOD", "result": "EQUAL", "mod_revision": revision]
        let transaction: JSONValue = ["compare": [isUnchanged], "success": [["request_delete_range": ["key": key]]]]
        deletion = .post("/v3/kv/txn", transaction.encoded)
    }

    private func useEtcd() { step = record.ttl == nil ? .etcdPut : .etcdGrant }

    private func compare(with stored: [UInt8]?) { outcome = stored == record.value ? .unchanged : .differs }
}
