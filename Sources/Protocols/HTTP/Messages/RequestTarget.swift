import Bytes

/// Percent-encoding of request targets (RFC 3986, section 2.1).
public enum RequestTarget {
    /// Decodes percent-encoding, once.
    ///
    /// - Returns: nil if a percent sign is not followed by two hexadecimal digits.
    public static func percentDecoded(_ bytes: ArraySlice<UInt8>) -> [UInt8]? {
        hasEscapes(bytes.span) ? decoded(bytes, plusIsSpace: false) : Array(bytes)
    }

    static func hasEscapes(_ bytes: Span<UInt8>) -> Bool {
        bytes.firstIndex(from: 0) { $0.marks(of: UInt8(ascii: "%")) | $0.marks(of: UInt8(ascii: "+")) } < bytes.count
    }

    static func decoded(_ bytes: ArraySlice<UInt8>, plusIsSpace: Bool) -> [UInt8]? {
        var result: [UInt8] = []
        result.reserveCapacity(bytes.count)
        var index = bytes.startIndex
        while index < bytes.endIndex {
            switch bytes[index] {
            case UInt8(ascii: "%"):
                guard bytes.endIndex - index > 2, let high = Hex.value(ofDigit: bytes[index + 1]),
                    let low = Hex.value(ofDigit: bytes[index + 2])
                else { return nil }
                result.append(high << 4 | low)
                index += 3
            case UInt8(ascii: "+") where plusIsSpace:
                result.append(ASCII.space)
                index += 1
            case let byte:
                result.append(byte)
                index += 1
            }
        }
        return result
    }

    /// Encodes all bytes but the unreserved characters of RFC 3986: safe as one path segment or one query value.
    public static func percentEncoded(_ bytes: some Sequence<UInt8>) -> String {
        var result: [UInt8] = []
        result.reserveCapacity(3 * bytes.underestimatedCount)
        for byte in bytes {
            if isUnreserved(byte) {
                result.append(byte)
            } else {
                result.append(contentsOf: [UInt8(ascii: "%"), hexDigits[Int(byte >> 4)], hexDigits[Int(byte & 15)]])
            }
        }
        return String(decoding: result, as: UTF8.self)
    }

    private static let hexDigits: [UInt8] = Array("0123456789ABCDEF".utf8)

    private static func isUnreserved(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"),
            UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "~"):
            true
        default: false
        }
    }
}
