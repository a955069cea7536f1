import Bytes

/// Percent-encoding of request targets (RFC 3986, section 2.1).
public enum RequestTarget {
    /// Decodes percent-encoding, once.
    ///
    /// - Returns: nil if a percent sign is not followed by two hexadecimal digits.
    public static func percentDecoded(_ bytes: ArraySlice<UInt8>) -> [UInt8]? { decoded(bytes, plusIsSpace: false) }

    static func decoded(_ bytes: ArraySlice<UInt8>, plusIsSpace: Bool) -> [UInt8]? {
        guard bytes.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else { return Array(bytes) }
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

/// The decoded parameters of a query, in order. `+` is a space, as HTML forms and most client libraries send it.
public struct QueryParameters: Sendable {
    public struct Parameter: Sendable, Hashable {
        public let name: [UInt8]
        /// Empty for both `name=` and `name`.
        public let value: [UInt8]
    }

    public let parameters: [Parameter]

    /// Nil if a percent sign is not followed by two hexadecimal digits. A nil query has no parameters.
    public init?(_ query: ArraySlice<UInt8>?) {
        var parameters: [Parameter] = []
        var rest: ArraySlice<UInt8> = query ?? []
        if !rest.isEmpty { parameters.reserveCapacity(4) }
        while !rest.isEmpty {
            let end: Int = rest.firstIndex(of: UInt8(ascii: "&")) ?? rest.endIndex
            let part: ArraySlice<UInt8> = rest[..<end]
            rest = rest[min(end + 1, rest.endIndex)...]
            guard !part.isEmpty else { continue }
            let equals = part.firstIndex(of: UInt8(ascii: "=")) ?? part.endIndex
            guard let name = RequestTarget.decoded(part[..<equals], plusIsSpace: true),
                let value = RequestTarget.decoded(part[equals...].dropFirst(), plusIsSpace: true)
            else { return nil }
            parameters.append(Parameter(name: name, value: value))
        }
        self.parameters = parameters
    }

    /// True if the query is valid and has this parameter. It decodes no value.
    /// - Parameter name: has no space or plus sign.
    public static func contains(_ name: [UInt8], in query: ArraySlice<UInt8>) -> Bool {
        let bytes = query.span
        // The bytes of the current name that match; `nil` after a difference, and in a value.
        var matched: Int? = 0
        var isFound = false
        var index = 0
        while index < bytes.count {
            var byte = bytes[index]
            index += 1
            if byte == UInt8(ascii: "&") || byte == UInt8(ascii: "=") {
                if matched == name.count { isFound = true }
                matched = byte == UInt8(ascii: "&") ? 0 : nil
                continue
            }
            if byte == UInt8(ascii: "%") {
                guard bytes.count - index >= 2, let high = Hex.value(ofDigit: bytes[index]),
                    let low = Hex.value(ofDigit: bytes[index + 1])
                else { return false }
                byte = high << 4 | low
                index += 2
            }
            if let count = matched { matched = count < name.count && name[count] == byte ? count + 1 : nil }
        }
        return isFound || matched == name.count
    }

    /// The first value of `name`, compared byte by byte.
    public func first(_ name: String) -> [UInt8]? {
        parameters.first { $0.name.equals(name, in: $0.name.indices) }?.value
    }

    /// All values of `name`, in order.
    public func all(_ name: String) -> [[UInt8]] {
        parameters.filter { $0.name.equals(name, in: $0.name.indices) }.map(\.value)
    }
}
