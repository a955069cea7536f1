/// The subject of a 404 that means "this does not exist", as opposed to an unknown route or another server.
public struct Absence: Sendable, Equatable {
    public enum Kind: String, Sendable {
        case key, session, heap, lease, token, chunk
    }

    public static let headerName: String = "Raftd-Absent"

    public let kind: Kind
    public let name: [UInt8]

    public init(_ kind: Kind, _ name: [UInt8]) {
        self.kind = kind
        self.name = name
    }

    /// `Raftd-Absent: KIND NAME`. The percent-encoded name lets a client detect a path that was changed on the way.
    public var header: HTTPHeader {
        HTTPHeader(Absence.headerName, "\(kind.rawValue) \(RequestTarget.percentEncoded(name))")
    }

    public func response(_ message: String, code: String = "not_found") -> HTTPResponse {
        var response = HTTPResponse.error(.notFound, code: code, message: message)
        response.headers.append(header)
        return response
    }
}
