import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// `POST /v1/txn`: compares keys, then executes one of two lists of operations atomically.
public enum Transactions {
    /// The maximum number of comparisons, and of operations in each branch.
    private static let maxCount = 128

    /// The size limit of a JSON body in bytes: twice the content, for escapes and Base64, and some overhead.
    public static func maxBodySize(maxValueSize: Int) -> Int { 2 * maxContentSize(maxValueSize) + (64 << 10) }

    /// The size limit of all keys and values together: that of the largest single write.
    private static func maxContentSize(_ maxValueSize: Int) -> Int { maxValueSize + Key.maximumCount }

    static func post(_ request: APIRequest) throws(APIError) -> APICall {
        let transaction = try TransactionDocument.read(try request.json())
        for header in ["If-Match", "If-None-Match"] where request.http.headers.contains(header) {
            guard !transaction.onlyReads else { break }
            throw .unsupportedCondition(header, of: "POST /v1/txn", alternative: "put the condition into `compare`")
        }
        try check(transaction, request)
        let retryKey = try request.idempotencyKey(path: Array("/v1/txn".utf8))
        // What only reads may be done again, and its outcome would take the place of others'.
        let operation = try request.expiring(.transaction(transaction))
        return APICall(.write(operation, key: transaction.onlyReads ? nil : retryKey), response)
    }

    private static func check(_ transaction: Transaction, _ request: APIRequest) throws(APIError) {
        let counts = [transaction.compare.count, transaction.then.count, transaction.otherwise.count]
        guard counts.allSatisfy({ $0 <= maxCount }) else {
            throw .tooLarge(
                "compare, then and else have \(counts[0]), \(counts[1]) and \(counts[2]) elements; the limit for each is \(maxCount)"
            )
        }
        for branch in [transaction.then, transaction.otherwise] { try checkValues(branch, request) }
        let (bytes, allowed) = (transaction.byteCount, maxContentSize(request.maxValueSize))
        guard bytes <= allowed else {
            throw .tooLarge(
                code: "txn_too_large",
                "keys and values have \(bytes) bytes together; --max-value-size allows \(allowed)", limit: allowed)
        }
        for branch in [transaction.then, transaction.otherwise] { try checkKeys(branch) }
    }

    /// Checks the sizes of values, and that no key occurs twice.
    static func check(_ branch: [TransactionOperation], _ request: APIRequest) throws(APIError) {
        try checkValues(branch, request)
        try checkKeys(branch)
    }

    private static func checkValues(_ branch: [TransactionOperation], _ request: APIRequest) throws(APIError) {
        for value in branch.compactMap(\.value) { try request.checkSize(value.count, of: "a value") }
    }

    private static func checkKeys(_ branch: [TransactionOperation]) throws(APIError) {
        var keys = Set<[UInt8]>()
        for operation in branch where !keys.insert(operation.key).inserted {
            let key = String(decoding: operation.key, as: UTF8.self)
            throw .badRequest("duplicate_key", "the key `\(key)` appears twice in one branch")
        }
    }

    // MARK: Responses

    @Sendable private static func response(to answer: Answer) -> HTTPResponse {
        switch answer {
        case .outcome(.transaction(let revision, let succeeded, let results)):
            return .object(reserving: 64 + answer.byteCount) { json in
                json.pair("succeeded", succeeded)
                json.pair("revision", revision)
                json.list("results", results, write)
            }
        // Everything else was checked before: the values that it reads exceed the limit of a response.
        case .outcome(.invalid(let reason)): return APIError.tooLarge(reason).response
        default: return answer.refusal
        }
    }

    /// Writes the name of the operation and its result.
    private static func write(_ result: TransactionResult, to json: inout JSONWriter) {
        switch result {
        case .put(let created): json.pair("put") { $0.pair("created", created) }
        case .delete(let deleted): json.pair("delete") { $0.pair("deleted", deleted) }
        case .get(.none):
            json.key("get")
            json.null()
        case .get(.some(let found)):
            json.pair("get") { json in
                json.pair(value: found.value)
                json.pair("revision", found.revision)
            }
        }
    }
}

extension APIError {
    fileprivate static func tooLarge(_ message: String) -> APIError {
        APIError(.contentTooLarge, "txn_too_large", message)
    }
}
