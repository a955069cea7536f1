import Bytes

/// The `Date` header line of a server's responses (RFC 9110, section 6.6.1). The owner sets the time about once a second.
public final class DateHeader {
    private(set) var line: [UInt8] = []
    private(set) var value: String = ""
    private var seconds: UInt64?

    public init() {}

    /// - Parameter seconds: since 1970.
    public func set(secondsSince1970 seconds: UInt64) {
        guard seconds != self.seconds else { return }
        self.seconds = seconds
        value = UTCTime.httpDate(seconds: seconds)
        line = Array("Date: \(value)\r\n".utf8)
    }
}
