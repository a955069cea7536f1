import CLibSSL

/// The reason for which something about TLS or a certificate failed: one plain sentence.
public struct TLSError: Error, Sendable, Hashable, CustomStringConvertible {
    public let description: String
    /// True if the peer has refused this side by an alert, such as for a certificate that it does not trust.
    public let isRefusalByPeer: Bool

    init(_ description: String, isRefusalByPeer: Bool = false) {
        self.description = description
        self.isRefusalByPeer = isRefusalByPeer
    }

    /// The error of an operation that OpenSSL has just refused on this thread.
    init(refused operation: String) {
        self.init("\(operation): \(Self.reason(of: ERR_peek_error()))")
    }

    /// The error that has just ended a session on this thread.
    static func endOfSession() -> TLSError {
        let code = ERR_peek_error()
        let reason = ERR_GET_REASON(code)
        // OpenSSL has a reason for each alert: its number and 1000.
        if (1000..<1256).contains(reason) { return refusal(alert: reason - 1000) }
        return switch reason {
        case SSL_R_WRONG_VERSION_NUMBER, SSL_R_HTTP_REQUEST, SSL_R_HTTPS_PROXY_REQUEST:
            TLSError("the peer does not use TLS")
        case SSL_R_UNSUPPORTED_PROTOCOL:
            TLSError("the peer supports only TLS versions before 1.2")
        case SSL_R_NO_APPLICATION_PROTOCOL:
            TLSError("the peer does not offer HTTP/1.1 over TLS")
        default:
            TLSError("TLS failed: \(self.reason(of: code))")
        }
    }

    /// The alerts that an operator can do something about (RFC 8446, section 6.2), and the names of the others.
    private static func refusal(alert: Int32) -> TLSError {
        let text =
            switch alert {
            case SSL_AD_UNKNOWN_CA: "the peer does not trust the CA of the local certificate"
            case SSL_AD_CERTIFICATE_EXPIRED:
                "the peer reports that the local certificate has expired or is not valid yet"
            case SSL_AD_CERTIFICATE_REVOKED: "the peer reports that the local certificate has been revoked"
            case SSL_AD_UNSUPPORTED_CERTIFICATE:
                "the peer reports that the local certificate is for another purpose: its extended key usage needs "
                    + "clientAuth, and between nodes also serverAuth"
            case SSL_AD_BAD_CERTIFICATE: "the peer rejected the local certificate; it may be for another name"
            case SSL_AD_PROTOCOL_VERSION: "the peer supports none of the local TLS versions"
            case SSL_AD_NO_APPLICATION_PROTOCOL: "the peer does not support HTTP/1.1 over TLS"
            case 116: "the peer requires a certificate"
            default:
                "the peer closed the TLS session with the alert '\(String(cString: SSL_alert_desc_string_long(alert)))'"
            }
        return TLSError(text, isRefusalByPeer: true)
    }

    private static func reason(of code: UInt) -> String {
        guard let text = ERR_reason_error_string(code) else { return "OpenSSL error \(code)" }
        return String(cString: text)
    }
}

/// - Parameter status: what OpenSSL returned: a positive number for success.
/// - Throws: OpenSSL's reason, behind the name of the operation.
func check(_ status: Int32, _ operation: @autoclosure () -> String) throws(TLSError) {
    if status <= 0 { throw TLSError(refused: operation()) }
}

/// Forgets the errors of earlier operations. They belong to the thread, so that one session's would become the next one's.
func clearErrors() {
    // OpenSSL clears all of its sixteen places, whether there is an error or not.
    if ERR_peek_error() != 0 { ERR_clear_error() }
}
