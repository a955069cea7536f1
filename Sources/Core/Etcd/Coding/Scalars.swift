public import Bytes

/// In JSON an integer of 64 bits is written as a string; either form is read.
extension Scalar where Self: FixedWidthInteger {
    public static var wireType: WireType { .varint }
    public var isDefault: Bool { self == 0 }

    public init(from reader: inout ProtobufReader) throws(MalformedMessage) {
        self.init(truncatingIfNeeded: try reader.readVarint())
    }

    public func write(to writer: inout ProtobufWriter) { writer.output.appendVarint(UInt64(truncatingIfNeeded: self)) }

    public init(json: JSONValue) throws(MalformedMessage) {
        let number: Self? =
            switch json {
            case .integer(let number): Self(exactly: number)
            case .unsigned(let number): Self(exactly: number)
            case .number(let number): Self(exactly: number)
            case .string(let text): Self(text)
            default: nil
            }
        guard let number else { throw MalformedMessage("expected an integer from \(Self.min) to \(Self.max)") }
        self = number
    }

    public func write(to writer: inout JSONFieldWriter) {
        if Self.bitWidth == 64 { writer.quote(description) } else { writer.output += description.utf8 }
    }
}

extension Int64: Scalar {}
extension UInt64: Scalar {}
extension UInt32: Scalar {}

extension Bool: Scalar {
    public static var wireType: WireType { .varint }
    public var isDefault: Bool { !self }

    public init(from reader: inout ProtobufReader) throws(MalformedMessage) { self = try reader.readVarint() != 0 }

    public func write(to writer: inout ProtobufWriter) { writer.output.appendVarint(self ? 1 : 0) }

    public init(json: JSONValue) throws(MalformedMessage) {
        guard let flag = json.bool else { throw MalformedMessage("expected true or false") }
        self = flag
    }

    public func write(to writer: inout JSONFieldWriter) { writer.append(self ? "true" : "false") }
}

/// In JSON they are Base64, which is read in either alphabet, with or without padding and line ends.
extension [UInt8]: FieldValue, Scalar {
    public static var wireType: WireType { .lengthDelimited }
    public var isDefault: Bool { isEmpty }
    public var knownLength: Int? { count }

    public init(from reader: inout ProtobufReader) { self.init(reader.readRest()) }

    public func write(to writer: inout ProtobufWriter) { writer.output.append(bytes: self) }

    public init(json: JSONValue) throws(MalformedMessage) {
        guard let text = json.string, let bytes = Base64.decode(text) ?? Base64.decode(Self.standard(text)[...]) else {
            throw MalformedMessage("it is not Base64")
        }
        self = bytes
    }

    private static func standard(_ text: String) -> [UInt8] {
        let letters = text.utf8.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }.map {
            $0 == UInt8(ascii: "-") ? UInt8(ascii: "+") : $0 == UInt8(ascii: "_") ? UInt8(ascii: "/") : $0
        }
        return letters + repeatElement(UInt8(ascii: "="), count: -letters.count & 3)
    }

    public func write(to writer: inout JSONFieldWriter) { writer.quote(Base64.encode(self)) }
}

extension String: Scalar {
    public static var wireType: WireType { .lengthDelimited }
    public var isDefault: Bool { isEmpty }

    public init(from reader: inout ProtobufReader) throws(MalformedMessage) {
        guard let text = UTF8Text.string(reader.readRest()) else { throw MalformedMessage("it is not UTF-8") }
        self = text
    }

    public func write(to writer: inout ProtobufWriter) { writer.output.append(utf8: self) }

    public init(json: JSONValue) throws(MalformedMessage) {
        guard let text = json.string else { throw MalformedMessage("expected a string") }
        self = text
    }

    public func write(to writer: inout JSONFieldWriter) { writer.output += JSONValue.string(self).encoded }
}

/// An enumeration whose cases count from 0. JSON has their names, and is read by name or number.
public protocol Enumeration: Scalar, RawRepresentable<Int> {
    static var names: [String] { get }
    /// The case that stands for any other number; `nil` to reject such numbers.
    static var other: Self? { get }
}

extension Enumeration {
    public static var other: Self? { nil }
    public static var wireType: WireType { .varint }
    public var isDefault: Bool { rawValue == 0 }

    public init(from reader: inout ProtobufReader) throws(MalformedMessage) {
        let number: UInt64 = try reader.readVarint()
        self = if let known = Self(rawValue: Int(clamping: number)) { known } else { try Self(json: JSONValue(number)) }
    }

    public func write(to writer: inout ProtobufWriter) { writer.output.appendVarint(UInt64(rawValue)) }

    public init(json: JSONValue) throws(MalformedMessage) {
        let number =
            json.string.flatMap { Self.names.firstIndex(of: $0) ?? Int($0) } ?? json.uint64.map { Int(clamping: $0) }
        guard let known = number.flatMap({ Self(rawValue: $0) ?? Self.other }) else {
            throw MalformedMessage("expected one of \(Self.names.joined(separator: ", "))")
        }
        self = known
    }

    public func write(to writer: inout JSONFieldWriter) { writer.quote(Self.names[rawValue]) }
}
