import Bytes
import HTTP
import StateMachine

/// Imports one key. What only etcd's API can write takes that: a binary or long key, a large value, a long TTL.
final class KeyImport: ImportTask {
    private enum Step { case put, compare, etcdGrant, etcdPut }

    let line: Int
    let record: KeyRecord
    private(set) var outcome: Import.Outcome?
    private let overwrites: Bool
    private var step: Step = .put
    private var etcdLease: JSONValue = "0"
    /// The REST API's error, which names the limit.
    private var rejection: ExportFailure?

    init(_ record: KeyRecord, line: Int, overwrites: Bool) {
        self.record = record
        self.line = line
        self.overwrites = overwrites
        if !Key.isText(record.key) || record.key.count > Key.maximumCount { useEtcd() }
    }

    func request() -> HTTPClientRequest? {
        guard outcome == nil else { return nil }
        let path = "/v1/kv/\(record.key.percentEncoded)"
        switch step {
        case .put:
            let query = record.ttl.map {
                "?ttl=" + String(decoding: JSONValue(milliseconds: $0).encoded, as: UTF8.self)
            }
            // No idempotency key: a large import would fill their table, and a retry writes the same value.
            let headers = overwrites ? [] : [HTTPHeader("If-None-Match", "*")]
            return HTTPClientRequest(.put, path + (query ?? ""), headers: headers, body: record.value)
        case .compare: return HTTPClientRequest(.get, path)
        case .etcdGrant: return .post("/v3/lease/grant", Array(#"{"TTL":\#(((record.ttl ?? 0) + 999) / 1000)}"#.utf8))
        case .etcdPut:
            let key = JSONValue.string(Base64.encode(record.key))
            let put: JSONValue = ["key": key, "value": .string(Base64.encode(record.value)), "lease": etcdLease]
            let isAbsent: JSONValue = ["key": key, "target": "CREATE", "result": "EQUAL", "create_revision": "0"]
            let transaction: JSONValue = [
                "compare": .array(overwrites ? [] : [isAbsent]), "success": [["request_put": put]],
                "failure": [["request_range": ["key": key]]],
            ]
            return .post("/v3/kv/txn", transaction.encoded)
        }
    }

    func take(_ response: HTTPClientResponse) throws {
        switch step {
        case .put where response.status.hundreds == 2: outcome = .imported
        case .put where response.status == .preconditionFailed: step = .compare
        case .put where response.rejectsItem:
            rejection = response.failure
            useEtcd()
        case .compare where response.status == .notFound: step = .put
        case .compare where response.status == .ok: compare(with: response.body)
        case .etcdGrant where response.status == .ok:
            etcdLease = response.object["ID"] ?? etcdLease
            step = .etcdPut
        case .etcdPut where response.status == .ok:
            let result = response.object
            let range = result["responses"]?.array?.first?.object?["response_range"]?.object
            let value = range?["kvs"]?.array?.first?.object?["value"]?.string ?? ""
            if result["succeeded"]?.bool == true { outcome = .imported } else { compare(with: Base64.decode(value)) }
        default:
            guard response.rejectsItem || rejection != nil else { throw response.failure }
            outcome = .rejected((rejection ?? response.failure).at(line: line))
        }
    }

    private func useEtcd() { step = record.ttl == nil ? .etcdPut : .etcdGrant }

    private func compare(with stored: [UInt8]?) { outcome = stored == record.value ? .unchanged : .differs }
}
