import Bytes

// The wire format: https://protobuf.dev/programming-guides/encoding/

public enum WireType: UInt64, Sendable {
    case varint = 0
    case fixed64 = 1
    case lengthDelimited = 2
    case fixed32 = 5
}

public struct ProtobufWriter: FieldVisitor {
    var output: ByteWriter
    var cutter: PieceCutter = PieceCutter()

    public mutating func field(_ number: Int, _ name: StaticString, _ value: inout some Scalar) {
        if !value.isDefault { write(number, value) }
    }

    public mutating func field<Value: Message>(_ number: Int, _ name: StaticString, _ value: inout Value?) {
        if let value { write(number, value) }
    }

    public mutating func field<Value: FieldValue>(_ number: Int, _ name: StaticString, _ values: inout [Value]) {
        for value in values {
            write(number, value)
            cutter.cut(&output.bytes)
        }
    }

    private mutating func write<Value: FieldValue>(_ number: Int, _ value: Value) {
        output.appendVarint(UInt64(number) << 3 | Value.wireType.rawValue)
        guard Value.wireType == .lengthDelimited else { return value.write(to: &self) }
        writeWithLength(value)
    }

    mutating func writeWithLength(_ value: some FieldValue) {
        if let length = value.knownLength {
            output.appendVarint(UInt64(length))
            return value.write(to: &self)
        }
        // Most lengths take one byte. Behind a longer one the value is moved.
        var place = output.count
        output.append(0 as UInt8)
        let piece: Int = cutter.pieces.count
        let start: Int = cutter.byteCount + output.count
        value.write(to: &self)
        var length = cutter.byteCount + output.count - start
        guard piece == cutter.pieces.count else { return setLength(length, at: place, inPiece: piece) }
        if length >= 0x80 {
            output.bytes.insert(contentsOf: repeatElement(0, count: UInt64(length).varintByteCount - 1), at: place)
        }
        while length >= 0x80 {
            output.bytes[place] = UInt8(truncatingIfNeeded: length) | 0x80
            (place, length) = (place + 1, length >> 7)
        }
        output.bytes[place] = UInt8(length)
    }

    @inline(never)
    private mutating func setLength(_ length: Int, at offset: Int, inPiece piece: Int) {
        var varint: ByteWriter = ByteWriter()
        varint.appendVarint(UInt64(length))
        cutter.replaceByte(at: offset, inPiece: piece, with: varint.bytes)
    }
}

/// Reads a message by visiting it once for each field that it meets: only the field of that number takes it.
public struct ProtobufReader: FieldVisitor {
    /// The most messages within each other.
    private static let maximumDepth = 64
    /// The most elements of all lists of one message. Two bytes on the wire may be hundreds in memory.
    private static let maximumElements = 1 << 19

    private let bytes: ArraySlice<UInt8>
    private var position: Int
    /// The end of the value that is being read.
    private var end: Int
    private var (depth, elements) = (0, 0)
    /// The field that was met; 0 once it is taken.
    private var number = 0
    private var type = WireType.varint
    private var failure: MalformedMessage?

    private let maximumOperations: Int
    private let maximumFields: Int
    private var fieldCount: Int = 0

    init(_ bytes: ArraySlice<UInt8>, limits: RequestLimits? = nil) {
        self.bytes = bytes
        position = bytes.startIndex
        end = bytes.endIndex
        maximumOperations = limits?.operations ?? .max
        maximumFields = limits?.fields ?? .max
    }

    @inline(__always)
    public mutating func field<Value: Scalar>(_ number: Int, _ name: StaticString, _ value: inout Value) {
        if number == self.number { take(name) { value = $0 } }
    }

    @inline(__always)
    public mutating func field<Value: Message>(_ number: Int, _ name: StaticString, _ value: inout Value?) {
        if number == self.number { take(name) { (found: Value) in value = found } }
    }

    @inline(__always)
    public mutating func field<Value: FieldValue>(_ number: Int, _ name: StaticString, _ values: inout [Value]) {
        guard number == self.number else { return }
        elements += 1
        // The only lists of messages in a request are those of a transaction.
        if Value.wireType == .lengthDelimited, values.count == maximumOperations {
            return failure = MalformedMessage(.tooManyOperations)
        }
        take(name, mayBePacked: true) { values.append($0) }
    }

    private mutating func take<Value: FieldValue>(
        _ name: StaticString, mayBePacked: Bool = false, _ store: (Value) -> Void
    ) {
        defer { number = 0 }
        do throws(MalformedMessage) {
            guard type == Value.wireType || mayBePacked && type == .lengthDelimited else {
                throw MalformedMessage("it has the wire type \(type.rawValue)")
            }
            guard type == .lengthDelimited else { return store(try Value(from: &self)) }
            let outer = end
            end = try readEnd()
            if Value.wireType == .lengthDelimited { store(try Value(from: &self)) }
            while position < end {
                try countField()
                store(try Value(from: &self))
            }
            end = outer
        } catch {
            failure = error.limitError == nil ? MalformedMessage("\(name): \(error)") : error
        }
    }

    mutating func read(_ message: inout some Message) throws(MalformedMessage) {
        depth += 1
        defer { depth -= 1 }
        while try meetField() {
            message.visit(&self)
            if let failure { throw failure }
            if number != 0 { try skip() }
        }
    }

    private mutating func meetField() throws(MalformedMessage) -> Bool {
        guard depth <= Self.maximumDepth, elements <= Self.maximumElements else {
            throw MalformedMessage("it is nested too deeply, or has too many elements")
        }
        guard position < end else { return false }
        try countField()
        let tag = try readVarint()
        guard let found = WireType(rawValue: tag & 7), tag >= 8 else {
            throw MalformedMessage("\(tag) is no tag of a field")
        }
        (number, type) = (Int(tag >> 3), found)
        return true
    }

    @inline(__always)
    private mutating func countField() throws(MalformedMessage) {
        fieldCount += 1
        if fieldCount > maximumFields { throw MalformedMessage(.tooManyFields(limit: maximumFields)) }
    }

    private mutating func skip() throws(MalformedMessage) {
        switch type {
        // discarded: the field is unknown
        case .varint: _ = try readVarint()
        case .fixed64: position = try place(after: 8)
        case .lengthDelimited: position = try readEnd()
        case .fixed32: position = try place(after: 4)
        }
    }

    /// Reads a length, and returns the place behind so many bytes.
    private mutating func readEnd() throws(MalformedMessage) -> Int {
        let length = try readVarint()
        return try place(after: length)
    }

    private func place(after count: UInt64) throws(MalformedMessage) -> Int {
        guard count <= end - position else { throw MalformedMessage("it ends in the middle") }
        return position + Int(count)
    }

    /// Unlike those of the log, it need not have its shortest form.
    @inline(__always)
    mutating func readVarint() throws(MalformedMessage) -> UInt64 {
        guard position < end, case let byte = bytes[position], byte < 0x80 else { return try readLongVarint() }
        position += 1
        return UInt64(byte)
    }

    private mutating func readLongVarint() throws(MalformedMessage) -> UInt64 {
        var (value, shift): (UInt64, UInt64) = (0, 0)
        while position < end, shift < 64 {
            let byte = bytes[position]
            (value, shift, position) = (value | UInt64(byte & 0x7F) &<< shift, shift + 7, position + 1)
            if byte < 0x80 { return value }
        }
        throw MalformedMessage("a number does not end")
    }

    mutating func readRest() -> ArraySlice<UInt8> {
        defer { position = end }
        return bytes[position..<end]
    }
}

extension Message {
    public static var wireType: WireType { .lengthDelimited }

    public init(from reader: inout ProtobufReader) throws(MalformedMessage) {
        self.init()
        try reader.read(&self)
    }

    public func write(to writer: inout ProtobufWriter) {
        var message = self
        message.visit(&writer)
    }
}
