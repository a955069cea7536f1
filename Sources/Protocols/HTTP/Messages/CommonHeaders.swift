import Bytes

/// The headers of every response of a server: `Date` (RFC 9110, section 6.6.1) and some constant ones. They are encoded
/// when the owner sets the time, about once a second.
public final class CommonHeaders {
    private(set) var headers: [HTTPHeader] = []
    /// The same in HTTP/1.1.
    private(set) var lines: [UInt8] = []

    public init() {}

    /// - Parameter seconds: since 1970.
    public func set(secondsSince1970 seconds: UInt64, constant: [HTTPHeader]) {
        headers = [HTTPHeader("Date", UTCTime.httpDate(seconds: seconds))] + constant
        lines = headers.flatMap { Array("\($0.name): \($0.value)\r\n".utf8) }
    }
}
