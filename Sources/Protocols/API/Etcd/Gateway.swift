import Bytes
public import Etcd
public import HTTP

/// The forms of etcd's JSON gateway.
public enum Gateway {
    /// The release of etcd whose API this is. kubeadm's minimum rises with its own patch releases.
    public static let etcdVersion = "3.5.30"

    static let version = HTTPResponse.json(.ok, Array(#"{"etcdserver":"\#(etcdVersion)","etcdcluster":"3.5.0"}"#.utf8))

    /// The path of a call, behind `/v3/` or the like.
    public static func call(of request: APIRequest) -> ArraySlice<UInt8> { request.chosenPart ?? [] }

    /// False for a read, and for a transaction, whose body decides.
    static func isAlwaysWrite(_ request: APIRequest) -> Bool {
        let verb = String(decoding: call(of: request).split(separator: UInt8(ascii: "/")).last ?? [], as: UTF8.self)
        return verb != "txn" && !readingVerbs.contains(verb)
    }

    /// The first header with a condition of the REST API, which etcd's calls do not evaluate.
    public static func conditionHeader(of request: APIRequest) -> String? {
        ["If-Match", "If-None-Match", "If-Lease", "End-Lease"].first { request.http.headers.contains($0) }
    }

    private static let readingVerbs = [
        "range", "watch", "timetolive", "leases", "list", "status", "hash", "hashkv", "snapshot", "authenticate",
        "leader", "observe",
    ]

    /// The requests in the body of a stream: JSON objects, one after the other. What is none stays in one piece, for the parser to refuse.
    /// - Parameter limit: the most that are split off.
    public static func messages(in body: [UInt8], limit: Int = .max) -> [ArraySlice<UInt8>] {
        var (messages, start, depth): ([ArraySlice<UInt8>], Int, Int) = ([], 0, 0)
        var (isInString, isEscaped) = (false, false)
        for (place, byte) in body.enumerated() {
            defer { isEscaped = !isEscaped && byte == UInt8(ascii: "\\") }
            if byte == UInt8(ascii: "\""), !isEscaped { isInString.toggle() }
            guard !isInString, byte == UInt8(ascii: "{") || byte == UInt8(ascii: "}") else { continue }
            depth += byte == UInt8(ascii: "{") ? 1 : -1
            guard depth == 0 else { continue }
            messages.append(body[start...place])
            start = place + 1
            if messages.count == limit { break }
        }
        return messages + (body[start...].allSatisfy { $0 <= UInt8(ascii: " ") } ? [] : [body[start...]])
    }

    /// Proxies must pass each message on at once.
    public static let streamHead = HTTPResponse(
        .ok, contentType: "application/json", headers: [HTTPHeader("X-Accel-Buffering", "no")])

    /// A message of a stream. It must be one chunk of the body: some clients parse chunk by chunk.
    public static func line(_ message: [UInt8]) -> [UInt8] {
        var line = ByteWriter(reserving: message.count + 12)
        line.append(utf8: #"{"result":"#)
        line.append(bytes: message)
        line.append(utf8: "}\n")
        return line.bytes
    }

    /// The same for a message in pieces.
    public static func line(pieces: [[UInt8]]) -> [[UInt8]] {
        [Array(#"{"result":"#.utf8)] + pieces + [Array("}\n".utf8)]
    }

    /// The last line of a stream that fails.
    public static func line(_ error: EtcdError) -> [UInt8] {
        let status = status(of: error)
        let fields: JSONValue = [
            "grpc_code": JSONValue(UInt64(error.code.rawValue)), "http_code": JSONValue(UInt64(status.code)),
            "message": .string(error.message), "http_status": .string(status.reason),
        ]
        return (["error": fields] as JSONValue).encoded + [UInt8(ascii: "\n")]
    }

    public static func response(to error: EtcdError) -> HTTPResponse {
        let text = JSONValue.string(error.message)
        return .json(
            status(of: error),
            (["error": text, "message": text, "code": JSONValue(UInt64(error.code.rawValue))] as JSONValue).encoded)
    }

    /// The response to a request whose body was not taken.
    public static func response(to error: HTTPParseError) -> HTTPResponse {
        switch error.status {
        case .contentTooLarge: response(to: .requestTooLarge)
        case .unauthorized: response(to: .invalidToken)
        default: error.response
        }
    }

    private static func status(of error: EtcdError) -> HTTPStatus {
        switch error.code {
        case .invalidArgument, .outOfRange: .badRequest
        case .unauthenticated: .unauthorized
        case .permissionDenied: .forbidden
        case .notFound: .notFound
        case .failedPrecondition: .preconditionFailed
        case .resourceExhausted: .tooManyRequests
        case .unknown, .internal: .internalServerError
        case .unimplemented: .notImplemented
        case .unavailable: .serviceUnavailable
        case .deadlineExceeded: .gatewayTimeout
        }
    }
}
