import Bytes
import TLS

/// A certificate for output.
struct CertificateReport {
    private let certificate: Certificate
    /// Whole days from now to its end; negative behind it.
    let daysLeft: Int64

    /// - Parameter now: seconds since 1970.
    init(_ certificate: Certificate, now: Int64) {
        self.certificate = certificate
        daysLeft = Int64((Double(certificate.notAfter - now) / 86_400).rounded(.down))
    }

    var text: String {
        let left = daysLeft < 0 ? "expired" : daysLeft == 1 ? "1 day left" : "\(daysLeft) days left"
        return TextTable([
            ["subject", shown(certificate.subject)],
            ["issuer", shown(certificate.issuer)],
            ["names", certificate.names.isEmpty ? "-" : shown(certificate.names.joined(separator: ", "))],
            ["valid from", time(certificate.notBefore)],
            ["valid until", "\(time(certificate.notAfter)), \(left)"],
            ["SHA-256", certificate.fingerprint],
        ]).text
    }

    var document: JSONObject {
        var object = JSONObject()
        object["subject"] = .string(certificate.subject)
        object["issuer"] = .string(certificate.issuer)
        object["names"] = .array(certificate.names.map { .string($0) })
        object["not_before"] = .string(time(certificate.notBefore))
        object["not_after"] = .string(time(certificate.notAfter))
        object["days_left"] = JSONValue(integerLiteral: daysLeft)
        object["fingerprint"] = .string(certificate.fingerprint)
        return object
    }

    private func shown(_ text: String) -> String { ShownText.shown(Array(text.utf8), limit: 1024) }

    /// RFC 3339 in whole seconds.
    private func time(_ seconds: Int64) -> String {
        UTCTime.text(milliseconds: UInt64(max(0, seconds)) * 1000).prefix { $0 != "." } + "Z"
    }
}
