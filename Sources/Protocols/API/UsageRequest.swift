import Bytes
public import HTTP
public import StateMachine

/// `GET /v1/usage`: the largest prefixes and items.
public struct UsageRequest: Sendable {
    static let defaultLimit: Int = 10

    private let prefix: [UInt8]
    private let limit: Int

    public init(_ request: APIRequest) throws(APIError) {
        prefix = request.parameters.first("prefix") ?? []
        limit = request.parameters.first("limit") == nil ? Self.defaultLimit : try request.limit()
    }

    /// Scans the state, so it must run on a worker.
    public func response(_ state: StateMachine) -> HTTPResponse {
        let (sessions, keys, heaps) = state.usage(prefix: prefix, limit: limit)
        let body: [UInt8] = .object { json in
            json.pair("size", UInt64(state.contentBytes))
            json.pair("staged", UInt64(state.stagedBytes))
            json.pair("uncompacted_history", UInt64(state.uncompactedHistoryBytes))
            json.pair("sessions") { Self.write(sessions, to: &$0) }
            json.pair("keys") { Self.write(keys, to: &$0) }
            json.pair("heaps") { Self.write(heaps, to: &$0) }
        }
        return .json(.ok, body)
    }

    /// Bytes of a key that are not UTF-8 become U+FFFD.
    private static func write(_ usage: Usage, to json: inout JSONWriter) {
        json.pair("count", usage.total.count)
        json.pair("size", usage.total.size)
        json.list("prefixes", usage.prefixes) { row, json in
            json.pair("prefix", String(decoding: row.name, as: UTF8.self))
            json.pair("count", row.count)
            json.pair("size", row.size)
        }
        json.list("largest", usage.largest) { row, json in
            json.pair("name", String(decoding: row.name, as: UTF8.self))
            json.pair("size", row.size)
        }
    }
}
