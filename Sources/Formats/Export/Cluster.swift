import Bytes
public import HTTP

/// The connection to a running cluster.
public protocol Cluster: AnyObject {
    /// Sends requests concurrently. It retries each until its response is final, so each must be idempotent.
    func send(_ requests: [HTTPClientRequest]) throws -> [HTTPClientResponse]
}

extension Cluster {
    func send(_ request: HTTPClientRequest) throws -> HTTPClientResponse { try send([request])[0] }

    /// Calls `body` with each page of a list.
    /// - Parameter target: a path with a query.
    func forEachPage(of target: String, _ list: Field, _ body: (Fields) throws -> Void) throws {
        var next: [UInt8]?
        repeat {
            let start = next.map { "&start_after=\($0.percentEncoded)" } ?? ""
            let page = try send(HTTPClientRequest(.get, "\(target)&limit=1000\(start)")).fields(list: list)
            try body(page)
            next = try page.text(.next)
        } while next != nil
    }
}

extension HTTPClientRequest {
    static func post(_ target: String, _ body: [UInt8], headers: [HTTPHeader] = []) -> Self {
        Self(.post, target, headers: headers + [HTTPHeader("Content-Type", "application/json")], body: body)
    }

    static func summary(of name: [UInt8]) -> Self { Self(.get, name.sessionPath) }

    /// Reads the first page of these entries.
    static func entries(_ indexes: Range<UInt64>, of name: [UInt8]) -> Self {
        let start = indexes.lowerBound == 0 ? "" : "&start_after=\(indexes.lowerBound - 1)"
        return Self(.get, "\(name.sessionPath)/entries?limit=\(min(max(indexes.count, 1), 1000))\(start)")
    }
}

extension HTTPHeader {
    static func ifMatch(_ revision: UInt64) -> HTTPHeader { HTTPHeader("If-Match", "\"\(revision)\"") }
}

extension HTTPClientResponse {
    /// The body; empty unless it is a JSON object.
    var object: JSONObject { body[...].parsed?.object ?? JSONObject() }

    /// True if the cluster rejects this item, but may accept others.
    var rejectsItem: Bool { status == .badRequest || status == .contentTooLarge }

    /// True if no reachable member has the archived entries that were requested.
    public var lacksContents: Bool { headers.contains("raftd-missing-contents") }

    var failure: ExportFailure {
        let message = (object["error"] ?? object["message"])?.string
        return ExportFailure(
            message ?? "the cluster responded with \(status.code) \(status.reason)", isDenial: status == .forbidden)
    }

    /// - Throws: unless the request succeeded.
    func fields(list: Field? = nil) throws -> Fields {
        guard status == .ok else { throw failure }
        do {
            return try Fields(body[...], list: list)
        } catch {
            throw ExportFailure("the response is not valid JSON: check that the endpoint is a raftd port")
        }
    }

    /// The summary of a log; `nil` if it does not exist.
    func summary() throws -> Fields? {
        status == .notFound && object["code"]?.string == "not_found" ? nil : try fields()
    }
}

extension [UInt8] {
    var percentEncoded: String { RequestTarget.percentEncoded(self) }
    var sessionPath: String { "/v1/sessions/\(percentEncoded)" }
}
