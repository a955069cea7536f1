/// The header fields of a received message, in order of arrival. Names compare without case.
///
/// The fields are ranges into the bytes of the head, so that parsing allocates nothing per field. Look-ups are linear in the number of
/// fields, which `HTTPLimits.headerCount` bounds.
public struct HTTPHeaders: Sendable {
    /// The places of a field's name and value in `bytes`; the value is without surrounding blanks.
    struct Field: Sendable {
        let nameStart, nameEnd, valueStart, valueEnd: UInt32

        var name: Range<Int> { Int(nameStart)..<Int(nameEnd) }
        var value: Range<Int> { Int(valueStart)..<Int(valueEnd) }
    }

    let bytes: [UInt8]
    let fields: [Field]
    /// A bit for the length of each name, modulo 64. Most look-ups are for absent fields, and end here.
    private var nameLengths: UInt64 = 0

    init(bytes: [UInt8], fields: [Field]) {
        self.bytes = bytes
        self.fields = fields
        for field in fields { nameLengths |= 1 &<< UInt64(field.nameEnd &- field.nameStart) }
    }

    /// The number of fields; repeated ones count each.
    public var count: Int { fields.count }

    /// The value of the first field called `name`; nil if there is none. Bytes that are not UTF-8 become U+FFFD.
    public func first(_ name: String) -> String? {
        firstBytes(name).map { String(decoding: $0, as: UTF8.self) }
    }

    /// As `first(_:)`, without making a string.
    @inline(__always)
    public func firstBytes(_ name: String) -> ArraySlice<UInt8>? { mayContain(name) ? search(name) : nil }

    @inline(__always)
    private func mayContain(_ name: String) -> Bool {
        nameLengths &>> UInt64(truncatingIfNeeded: name.utf8.count) & 1 == 1
    }

    private func search(_ name: String) -> ArraySlice<UInt8>? {
        for field in fields where bytes.equalsIgnoringCase(name, in: field.name) { return bytes[field.value] }
        return nil
    }

    /// The values of all fields called `name`, in order.
    public func all(_ name: String) -> [String] { allBytes(name).map { String(decoding: $0, as: UTF8.self) } }

    /// As `all(_:)`, without making strings.
    public func allBytes(_ name: String) -> [ArraySlice<UInt8>] {
        guard mayContain(name) else { return [] }
        return fields.compactMap { bytes.equalsIgnoringCase(name, in: $0.name) ? bytes[$0.value] : nil }
    }

    public func contains(_ name: String) -> Bool { firstBytes(name) != nil }

    public func count(of name: String) -> Int { fields.count { bytes.equalsIgnoringCase(name, in: $0.name) } }

    /// True if the first field called `name` has exactly `value`, ignoring ASCII case. Allocates nothing.
    public func first(_ name: String, isIgnoringCase value: String) -> Bool {
        for field in fields where bytes.equalsIgnoringCase(name, in: field.name) {
            return bytes.equalsIgnoringCase(value, in: field.value)
        }
        return false
    }

    /// The name and the value of the field at `index`, as sent.
    public subscript(index: Int) -> (name: String, value: String) {
        let field = fields[index]
        return (
            String(decoding: bytes[field.name], as: UTF8.self), String(decoding: bytes[field.value], as: UTF8.self)
        )
    }
}

/// A header field to send.
public struct HTTPHeader: Sendable, Hashable {
    public let name: String
    public let value: String

    /// - Parameters:
    ///   - name: must be a token (RFC 9110, section 5.6.2); it comes from the program, so only tests check it.
    ///   - value: may come from outside. Control characters become spaces, so that it cannot inject a header line.
    public init(_ name: String, _ value: String) {
        assert(!name.isEmpty && name.allBytes(satisfy: ASCII.isToken), "\(name) is no header name")
        self.name = name
        self.value = value.allBytes(satisfy: ASCII.isFieldContent) ? value : HTTPHeader.sanitised(value)
    }

    private static func sanitised(_ value: String) -> String {
        String(decoding: value.utf8.map { ASCII.isFieldContent($0) ? $0 : ASCII.space }, as: UTF8.self)
    }
}
