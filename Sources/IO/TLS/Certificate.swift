import CLibSSL

/// The statements of a certificate (RFC 5280).
public struct Certificate: Sendable, Equatable {
    /// Whom it is for: the DNS names of its subjectAltName in lower case, then the IP addresses as text.
    public let names: [String]
    /// The distinguished name of whom it is for, such as "CN=n1".
    public let subject: String
    /// The distinguished name of the authority that has signed it.
    public let issuer: String
    /// The time from which it is valid, in seconds since 1970.
    public let notBefore: Int64
    /// The time until which it is valid, in seconds since 1970.
    public let notAfter: Int64
    /// The SHA-256 of its DER form, in lower-case hexadecimal digits.
    public let fingerprint: String

    /// - Parameter x509: an `X509`.
    init(_ x509: OpaquePointer) throws(TLSError) {
        names = Self.names(in: x509)
        subject = try Self.text(of: X509_get_subject_name(x509))
        issuer = try Self.text(of: X509_get_issuer_name(x509))
        notBefore = try Self.seconds(of: X509_get0_notBefore(x509))
        notAfter = try Self.seconds(of: X509_get0_notAfter(x509))
        fingerprint = try Self.fingerprint(of: x509)
    }

    /// The certificates in a text, in its order.
    /// - Throws: ``TLSError`` when there is none, or a damaged one.
    public static func all(inPEM bytes: [UInt8]) throws(TLSError) -> [Certificate] {
        let text = try PEMText(bytes)
        guard !text.certificates.isEmpty else { throw TLSError("it contains no certificate") }
        return try text.certificates.map { x509 throws(TLSError) in try Certificate(x509.pointer) }
    }

    /// True if the certificate is for `host`: exactly, but for upper and lower case. Wildcards match nothing.
    public func names(_ host: String) -> Bool {
        guard let name = HostName(host)?.text else { return false }
        return names.contains(name)
    }

    /// The names of an `X509`, without verifying it.
    static func names(in x509: OpaquePointer) -> [String] {
        guard let list = X509_get_ext_d2i(x509, NID_subject_alt_name, nil, nil) else { return [] }
        let names = OpaquePointer(list)
        defer { GENERAL_NAMES_free(names) }
        var hosts: [String] = []
        var addresses: [String] = []
        for index in 0..<OPENSSL_sk_num(names) {
            var kind: Int32 = 0
            let name = OPENSSL_sk_value(names, index).assumingMemoryBound(to: GENERAL_NAME.self)
            guard let value = GENERAL_NAME_get0_value(name, &kind), kind == GEN_DNS || kind == GEN_IPADD else {
                continue
            }
            let bytes = Self.bytes(of: value.assumingMemoryBound(to: ASN1_STRING.self))
            if kind == GEN_IPADD {
                if let address = HostName.text(ofAddress: bytes) { addresses.append(address) }
            } else if let host = dnsName(bytes) {
                hosts.append(host)
            }
        }
        return hosts + addresses
    }

    /// The common name of the subject; `nil` unless there is exactly one.
    static func commonName(in x509: OpaquePointer) -> String? {
        let subject = X509_get_subject_name(x509)
        let place = X509_NAME_get_index_by_NID(subject, NID_commonName, -1)
        guard place >= 0, X509_NAME_get_index_by_NID(subject, NID_commonName, place) < 0,
            let text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, place))
        else { return nil }
        return String(decoding: bytes(of: text), as: UTF8.self)
    }

    /// A DNS name, which may begin with a wildcard. Others, such as one that looks like an IP address, name nobody.
    private static func dnsName(_ bytes: [UInt8]) -> String? {
        let wildcard = Array("*.".utf8)
        let isWildcard = bytes.starts(with: wildcard)
        let name = String(decoding: bytes.dropFirst(isWildcard ? wildcard.count : 0), as: UTF8.self)
        guard case .dns(let host)? = HostName(name) else { return nil }
        return isWildcard ? "*.\(host)" : host
    }

    private static func bytes(of string: UnsafePointer<ASN1_STRING>) -> [UInt8] {
        Array(UnsafeBufferPointer(start: ASN1_STRING_get0_data(string), count: Int(ASN1_STRING_length(string))))
    }

    private static func text(of name: OpaquePointer?) throws(TLSError) -> String {
        let buffer = try Buffer()
        guard clibssl_print_name(buffer.pointer, name) >= 0 else {
            throw TLSError(refused: "read a name in a certificate")
        }
        return String(decoding: buffer.takeBytes(), as: UTF8.self)
    }

    /// A time in seconds since 1970.
    static func seconds(of time: UnsafePointer<ASN1_TIME>?) throws(TLSError) -> Int64 {
        let epoch = ASN1_TIME_set(nil, 0)
        defer { ASN1_TIME_free(epoch) }
        var days: Int32 = 0
        var seconds: Int32 = 0
        try check(ASN1_TIME_diff(&days, &seconds, epoch, time), "read a time in a certificate")
        return Int64(days) * 86400 + Int64(seconds)
    }

    private static func fingerprint(of x509: OpaquePointer) throws(TLSError) -> String {
        var digest = [UInt8](repeating: 0, count: SHA256.length)
        try check(X509_digest(x509, EVP_sha256(), &digest, nil), "compute the fingerprint of a certificate")
        return digest.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
