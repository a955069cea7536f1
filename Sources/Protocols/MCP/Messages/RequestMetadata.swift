import Bytes

/// The metadata of a request in revisions without a handshake: in `params._meta` and, over HTTP, in headers that must match it.
public struct RequestMetadata: Sendable {
    static let protocolVersionKey = "io.modelcontextprotocol/protocolVersion"
    static let clientCapabilitiesKey = "io.modelcontextprotocol/clientCapabilities"
    static let serverInfoKey = "io.modelcontextprotocol/serverInfo"
    public static let subscriptionIDKey = "io.modelcontextprotocol/subscriptionId"

    /// The parameter that the header `Mcp-Name` must match, by method.
    private static let namedBy = ["tools/call": "name", "prompts/get": "name", "resources/read": "uri"]
    private static let routingHeaders = ["mcp-protocol-version", "mcp-method", "mcp-name"]

    public let revision: ProtocolRevision

    /// True if `params._meta` names a protocol version.
    public static func isPresent(in request: RPCRequest) -> Bool { request.meta[protocolVersionKey] != nil }

    /// - Parameter headers: returns all values of a header, given its name in lower case; `nil` for transports without headers.
    /// - Throws: for missing metadata, then for a mismatch, then for an unsupported revision.
    public init(_ request: RPCRequest, headers: ((String) -> [String])?) throws(RPCError) {
        guard request.params["_meta"]?.object != nil else {
            throw .invalidParams(
                "params._meta must be an object with `\(RequestMetadata.protocolVersionKey)` and `\(RequestMetadata.clientCapabilitiesKey)`"
            )
        }
        for key in [RequestMetadata.protocolVersionKey, RequestMetadata.clientCapabilitiesKey]
        where request.meta[key] == nil {
            throw .invalidParams("params._meta lacks `\(key)`")
        }
        let version = request.meta[RequestMetadata.protocolVersionKey]?.string
        if let headers { try RequestMetadata.check(request, version, headers) }
        guard let version else { throw .invalidParams("`\(RequestMetadata.protocolVersionKey)` must be a string") }
        guard let revision = ProtocolRevision(rawValue: version), !revision.hasHandshake else {
            throw .unsupportedVersion(version)
        }
        self.revision = revision
    }

    private static func check(
        _ request: RPCRequest, _ version: String?, _ headers: (String) -> [String]
    ) throws(RPCError) {
        for name in routingHeaders where headers(name).count > 1 {
            throw .headerMismatch("the header \(name) appears more than once")
        }
        guard let header = headers("mcp-protocol-version").first, header == version else {
            throw .headerMismatch("the header MCP-Protocol-Version does not match the request's _meta")
        }
        guard headers("mcp-method").first == request.method else {
            throw .headerMismatch("the header Mcp-Method does not match the request's `method`")
        }
        if let parameter = namedBy[request.method], let value = request.params[parameter], !value.isNull {
            let header = headers("mcp-name").first.flatMap(HeaderText.decoded)
            guard let header, let value = value.string, header.utf8.elementsEqual(value.utf8) else {
                throw .headerMismatch("the header Mcp-Name does not match the request's `\(parameter)`")
            }
        }
    }
}

/// Text in a header: plain, or `=?base64?…?=` for characters that headers cannot carry.
public enum HeaderText {
    /// - Returns: `nil` for invalid Base64 or UTF-8.
    public static func decoded(_ value: String) -> String? {
        guard value.hasPrefix("=?base64?"), value.hasSuffix("?="), value.utf8.count >= 11 else { return value }
        let payload = String(value.dropFirst(9).dropLast(2))
        guard let bytes = Base64.decode(payload) else { return nil }
        return UTF8Text.string(bytes[...])
    }
}
