public import Bytes

/// A message of etcd's API. Its fields stand once, in ``visit(_:)``; protobuf and JSON follow from that.
public protocol Message: FieldValue {
    init()
    mutating func visit(_ fields: inout some FieldVisitor)
}

extension Message {
    /// A message with the fields that `fill` sets.
    @inlinable
    public static func with(_ fill: (inout Self) -> Void) -> Self {
        var message = Self()
        fill(&message)
        return message
    }
}

/// A format that reads or writes the fields of a message. Numbers and names are those of etcd's `.proto` files.
public protocol FieldVisitor {
    /// A field that is left out when it is zero, false or empty.
    mutating func field(_ number: Int, _ name: StaticString, _ value: inout some Scalar)
    mutating func field<Value: Message>(_ number: Int, _ name: StaticString, _ value: inout Value?)
    mutating func field<Value: FieldValue>(_ number: Int, _ name: StaticString, _ values: inout [Value])
}

extension FieldVisitor {
    /// Visits one alternative of a `oneof`, and returns its value afterwards.
    /// - Parameter current: `nil` unless this is the alternative that is set.
    @inlinable
    public mutating func alternative<Value: Message>(_ number: Int, _ name: StaticString, _ current: Value?) -> Value? {
        var value = current
        field(number, name, &value)
        return value
    }
}

/// The value of a field, in both formats.
public protocol FieldValue: Sendable, Equatable {
    static var wireType: WireType { get }
    /// The size of its protobuf encoding in bytes, if that is known without encoding it.
    var knownLength: Int? { get }
    init(from reader: inout ProtobufReader) throws(MalformedMessage)
    func write(to writer: inout ProtobufWriter)
    init(json: JSONValue) throws(MalformedMessage)
    func write(to writer: inout JSONFieldWriter)
}

extension FieldValue {
    public var knownLength: Int? { nil }
}

public protocol Scalar: FieldValue {
    var isDefault: Bool { get }
}

/// The reason why bytes are not the message that they should be.
public struct MalformedMessage: Error, Equatable, CustomStringConvertible {
    public let description: String

    /// The error for a request that is well-formed but beyond a limit.
    public var limitError: EtcdError?

    init(_ description: String) { self.description = description }

    init(_ error: EtcdError) {
        description = error.message
        limitError = error
    }
}

/// The two forms in which messages travel: over gRPC and in the log, and through the JSON gateway.
///
/// Its functions are hidden from cross-module optimization. Otherwise every target that calls them would compile the
/// codec of every message again.
public enum Encoding: Sendable {
    case protobuf, json

    /// - Parameter capacity: the expected size in protobuf, in bytes.
    @_semantics("optimize.no.crossmodule")
    public func encode(_ message: some Message, reserving capacity: Int = 96) -> [UInt8] {
        switch self {
        case .protobuf:
            var writer = ProtobufWriter(output: ByteWriter(reserving: capacity))
            message.write(to: &writer)
            return writer.output.bytes
        case .json:
            var writer = JSONFieldWriter()
            message.write(to: &writer)
            return writer.output
        }
    }

    /// Appends a message in protobuf, after its length as a varint.
    @_semantics("optimize.no.crossmodule")
    public static func appendLengthPrefixed(_ message: some Message, to output: inout ByteWriter) {
        var writer: ProtobufWriter = ProtobufWriter(output: consume output)
        writer.writeWithLength(message)
        output = writer.output
    }

    /// Encodes a message of any size, without one long buffer.
    @_semantics("optimize.no.crossmodule")
    public func encodeInPieces(_ message: some Message) -> [[UInt8]] {
        switch self {
        case .protobuf:
            var writer: ProtobufWriter = ProtobufWriter(
                output: ByteWriter(reserving: 96), cutter: PieceCutter(isCutting: true))
            message.write(to: &writer)
            return writer.cutter.pieces + [writer.output.bytes]
        case .json:
            var writer: JSONFieldWriter = JSONFieldWriter()
            writer.cutter = PieceCutter(isCutting: true)
            message.write(to: &writer)
            return writer.cutter.pieces + [writer.output]
        }
    }

    /// The most levels of JSON: three for each nested transaction.
    private static let maximumJSONDepth: Int = 100

    /// Unknown fields are skipped, as both formats demand. No bytes are the empty message.
    /// - Parameter limits: to stop at the first one that a client's request exceeds. Log entries have none.
    @_semantics("optimize.no.crossmodule")
    public func decode<Decoded: Message>(_ bytes: ArraySlice<UInt8>, limits: RequestLimits? = nil)
        throws(MalformedMessage)
        -> Decoded
    {
        guard self == .json, !bytes.isEmpty else {
            var reader = ProtobufReader(bytes, limits: limits)
            return try Decoded(from: &reader)
        }
        let document: JSONValue
        do {
            document = try JSONParser.parse(
                Array(bytes), maxDepth: Self.maximumJSONDepth, maxValues: limits?.fields ?? .max)
        } catch {
            throw MalformedMessage("the body is not JSON: \(error)")
        }
        return try Decoded(json: document)
    }
}
