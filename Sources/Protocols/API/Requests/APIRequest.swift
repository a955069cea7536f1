import Bytes
public import HTTP
import ReplicaTypes
public import StateMachine

/// A request with its route, and parsers for what several routes read.
public struct APIRequest: Sendable {
    public let http: HTTPRequest
    let parameters: QueryParameters
    /// The variable part of the path, still percent-encoded; `nil` if the query has it as `name`.
    let chosenPart: ArraySlice<UInt8>?
    /// The second variable part, likewise.
    let member: ArraySlice<UInt8>?
    /// `--max-value-size`, in bytes.
    let maxValueSize: Int
    /// `--max-append-size`, in bytes.
    let maxAppendSize: Int
    /// `--max-heap-size`, in bytes.
    let maxHeapSize: UInt64
    /// Random for each start of the node.
    let process: UInt64
    public let caller: Caller
    /// Tells the Unix time in milliseconds.
    let clock: @Sendable () -> UInt64

    // MARK: The path

    /// The name of a session log or a heap.
    /// - Throws: 400 for an invalid name.
    func name() throws(APIError) -> [UInt8] {
        guard let name = chosenPart.map(RequestTarget.percentDecoded) ?? parameters.first("name") else {
            throw .badRequest("invalid_name", "the name has invalid percent-encoding")
        }
        try APIError.unlessRead("invalid_name", "the name ") { try Name.validate(name) }
        return name
    }

    // MARK: The query

    /// The parameter `consistency`.
    /// - Throws: 400 for an unknown value.
    func consistency() throws(APIError) -> Consistency {
        guard let value = parameters.firstSlice("consistency") else { return .linearizable }
        switch String(decoding: value, as: UTF8.self) {
        case "linearizable": return .linearizable
        case "stale": return .stale
        case let other:
            throw .badRequest("invalid_query", "consistency must be `linearizable` or `stale`, not `\(other)`")
        }
    }

    /// The parameter `limit`: the maximum number of items in a page.
    /// - Throws: 400 unless it is 1 to 1000.
    func limit() throws(APIError) -> Int {
        guard let value = parameters.firstSlice("limit") else { return PageLimit.standard }
        guard let limit = Decimal.number(utf8: value),
            PageLimit.range.contains(Int(clamping: limit))
        else { throw .badRequest("invalid_query", "limit must be a number from 1 to \(PageLimit.range.upperBound)") }
        return Int(limit)
    }

    /// The numeric parameter `name`; `nil` if it is absent.
    /// - Throws: 400 if it is not a number.
    func number(_ name: String) throws(APIError) -> UInt64? {
        guard let value = parameters.firstSlice(name) else { return nil }
        guard let number = Decimal.number(utf8: value) else {
            throw .badRequest("invalid_query", "\(name) must be a whole number")
        }
        return number
    }

    /// True or false; `nil` if the parameter is absent.
    func flag(_ name: String) throws(APIError) -> Bool? {
        switch parameters.firstSlice(name).map({ String(decoding: $0, as: UTF8.self) }) {
        case nil: return nil
        case "true": return true
        case "false": return false
        default: throw .badRequest("invalid_query", "\(name) must be true or false")
        }
    }

    /// The time `name`, from seconds to milliseconds; `nil` if it is absent.
    /// - Throws: 400 unless it is within `range`.
    func time(_ name: String, within range: ClosedRange<UInt64>) throws(APIError) -> UInt64? {
        guard let value = parameters.firstSlice(name) else { return nil }
        let seconds = Double(String(decoding: value, as: UTF8.self)) ?? .nan
        guard seconds >= Double(range.lowerBound), seconds <= Double(range.upperBound) else {
            throw .badRequest(
                "invalid_query", "\(name) must be a duration of \(range.lowerBound) to \(range.upperBound) seconds")
        }
        return UInt64((seconds * 1000).rounded())
    }

    // MARK: The body

    /// - Throws: 413 if `content`, which has this many bytes, is larger than `--max-value-size`.
    func checkSize(_ bytes: Int, of content: String) throws(APIError) {
        guard bytes <= maxValueSize else {
            throw .tooLarge(
                code: "value_too_large",
                "\(content) has \(bytes) bytes; --max-value-size allows \(maxValueSize)", limit: maxValueSize,
                option: "--max-value-size")
        }
    }

    /// The result of `read` for the body, a JSON object.
    /// - Throws: 415 if the body is not JSON; 400 if it is malformed, with `code` if `read` fails.
    func readObject<Value>(
        _ code: String, maxDepth: Int = 64, maxValues: Int = .max, tolerance: JSONParser.Tolerance = .nothing,
        _ read: (JSONObject) throws -> Value
    ) throws(APIError) -> Value {
        guard let object = try json(maxDepth: maxDepth, maxValues: maxValues, tolerance: tolerance).object else {
            throw .badRequest("invalid_body", "the body must be a JSON object")
        }
        return try APIError.unlessRead(code) { try read(object) }
    }

    /// - Throws: 415 or 400.
    func json(maxDepth: Int = 64, maxValues: Int = .max, tolerance: JSONParser.Tolerance = .nothing) throws(APIError)
        -> JSONValue
    {
        try http.requireJSON()
        return try APIError.unlessRead("invalid_json") {
            try SavedText.json(http.body, maxDepth: maxDepth, maxValues: maxValues, tolerance: tolerance)
        }
    }
}

extension HTTPRequest {
    /// `Last-Event-ID`: the last event of a stream that the client has received.
    /// - Throws: 400 if it is malformed.
    public func lastEventID() throws(APIError) -> EventPosition? {
        guard let id = headers.first("last-event-id"), !id.isEmpty else { return nil }
        guard let position = EventPosition(id: id) else {
            throw .badRequest(
                "invalid_event_id", "Last-Event-ID must be an event ID of the form REVISION.N, not `\(id)`")
        }
        return position
    }

    /// - Throws: 415 unless `Content-Type` is JSON; its parameters are ignored.
    public func requireJSON() throws(APIError) {
        if headers.first("content-type", isIgnoringCase: "application/json") { return }
        let contentType = headers.first("content-type") ?? ""
        guard contentType[...].mediaType == "application/json" else {
            throw APIError(
                .unsupportedMediaType, "unsupported_media_type",
                "the body must be JSON, sent with Content-Type: application/json")
        }
    }
}

extension Substring {
    /// The media type without its parameters, in lower case.
    public var mediaType: String { prefix { $0 != ";" }.trimmingBlanks.lowercased() }

    fileprivate var trimmingBlanks: Substring {
        let start = drop { $0 == " " || $0 == "\t" }
        return start.prefix(
            upTo: start.lastIndex { $0 != " " && $0 != "\t" }.map(start.index(after:)) ?? start.startIndex)
    }
}
