import Bytes
import CLibUV
import Glibc
public import TLS

/// An error of the system or of TLS, and the failed operation.
public struct ReactorError: Error, Hashable, CustomStringConvertible {
    /// The `errno`, positive. For name resolution libuv's number, which is 3000 or more.
    public let code: Int32
    /// The operation with its object, such as "connect to 127.0.0.1:80".
    public let operation: String
    /// The failure of TLS; nil for an error of the system.
    public let tls: TLSError?

    /// A failure of TLS; its number is `EPROTO`.
    init(_ error: TLSError, operation: String) {
        code = EPROTO
        self.operation = operation
        tls = error
    }

    /// An error of the operating system.
    /// - Parameter code: an `errno`, positive.
    public init(code: Int32, operation: String) {
        invariant(code > 0, "\(operation): \(code) is no error")
        self.code = code
        self.operation = operation
        tls = nil
    }

    /// - Parameter status: an error in libuv's convention, a negated `errno`.
    init(status: Int32, operation: String) {
        self.init(code: -status, operation: operation)
    }

    /// The symbol of the error, such as "ECONNREFUSED".
    public var name: String {
        Self.text { uv_err_name_r(-code, $0, $1) }
    }

    /// True if nobody listens at the address.
    public var isConnectionRefused: Bool { code == ECONNREFUSED }

    /// True if the process, or the whole system, has no descriptor left.
    public var isOutOfDescriptors: Bool { code == EMFILE || code == ENFILE }

    /// True if the other side has closed its end.
    public var isClosedByPeer: Bool { code == EPIPE || code == ECONNRESET }

    public var description: String {
        if let tls { return "\(operation): \(tls)" }
        return "\(operation): \(Self.text { uv_strerror_r(-code, $0, $1) }) (\(name))"
    }

    /// The text that libuv writes into our buffer. Its variant without a buffer leaks memory for unknown errors.
    private static func text(
        _ write: (UnsafeMutablePointer<CChar>, Int) -> UnsafeMutablePointer<CChar>?
    ) -> String {
        withUnsafeTemporaryAllocation(of: CChar.self, capacity: 128) { buffer in
            guard let base = buffer.baseAddress, let text = write(base, buffer.count) else { return "unknown error" }
            return String(cString: text)
        }
    }
}
