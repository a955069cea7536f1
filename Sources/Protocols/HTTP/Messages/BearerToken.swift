import Bytes

/// A token that a client sends as `Authorization: Bearer TOKEN` (RFC 6750, section 2.1): `raftd_`, an id in 16 hexadecimal digits, `_`, and
/// 128 random bits in 32 digits. Printing it shows only the id.
public struct BearerToken: Sendable, Equatable, CustomStringConvertible {
    private static let prefix = Array("raftd_".utf8)
    private static let count = 6 + 16 + 1 + 32

    /// Tells tokens apart, and may be logged.
    public let id: UInt64
    /// The whole token.
    public let text: [UInt8]

    /// Parses a token; nil for anything else.
    public init?(_ text: ArraySlice<UInt8>) {
        let text = Array(text)
        guard text.count == BearerToken.count, text.starts(with: BearerToken.prefix), text[22] == UInt8(ascii: "_"),
            let id = BearerToken.number(text[6..<22]), BearerToken.number(text[23..<39]) != nil,
            BearerToken.number(text[39...]) != nil
        else { return nil }
        self.id = id
        self.text = text
    }

    /// A new token.
    /// - Parameter random: a source that nobody can guess.
    public init(from random: inout some RandomNumberGenerator) {
        id = random.next()
        let secret = Hex.encode(random.next() as UInt64) + Hex.encode(random.next() as UInt64)
        text = BearerToken.prefix + "\(Hex.encode(id))_\(secret)".utf8
    }

    /// The header field that sends it.
    public var header: HTTPHeader { HTTPHeader("Authorization", "Bearer \(String(decoding: text, as: UTF8.self))") }

    /// The id as it stands in the token.
    public var idText: String { Hex.encode(id) }

    public var description: String { "raftd_\(idText)_…" }

    /// The number that 16 lower-case hexadecimal digits stand for.
    private static func number(_ digits: ArraySlice<UInt8>) -> UInt64? {
        var number: UInt64 = 0
        for digit in digits {
            guard let value = Hex.value(ofDigit: digit), !(UInt8(ascii: "A")...UInt8(ascii: "F")).contains(digit) else {
                return nil
            }
            number = number << 4 | UInt64(value)
        }
        return number
    }
}

extension HTTPRequest {
    /// The credentials of a request.
    public enum Authorization {
        case none
        case bearer(BearerToken)
        /// Another scheme, a malformed token, or more than one.
        case invalid

        /// As etcd's clients send it: with or without the scheme.
        public init(etcd line: ArraySlice<UInt8>?) {
            guard let text = line?.split(separator: UInt8(ascii: " ")).last else {
                self = .none
                return
            }
            self = BearerToken(text).map(Authorization.bearer) ?? .invalid
        }
    }

    public var authorization: Authorization {
        guard let line = headers.firstBytes("authorization") else { return .none }
        let scheme = Array("bearer ".utf8)
        guard headers.all("authorization").count == 1, line.count > scheme.count,
            zip(line, scheme).allSatisfy({ $0 | 0x20 == $1 }), let token = BearerToken(line.dropFirst(scheme.count))
        else { return .invalid }
        return .bearer(token)
    }
}
