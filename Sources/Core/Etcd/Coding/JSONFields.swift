public import Bytes

// Protobuf's mapping to JSON (https://protobuf.dev/programming-guides/json/), with the names of the `.proto` files, as etcd's gateway has it.

public struct JSONFieldWriter: FieldVisitor {
    var output: [UInt8] = []
    var cutter: PieceCutter = PieceCutter()

    init() { output.reserveCapacity(224) }

    public mutating func field(_ number: Int, _ name: StaticString, _ value: inout some Scalar) {
        guard !value.isDefault else { return }
        key(name)
        value.write(to: &self)
    }

    public mutating func field<Value: Message>(_ number: Int, _ name: StaticString, _ value: inout Value?) {
        guard let value else { return }
        key(name)
        value.write(to: &self)
    }

    public mutating func field<Value: FieldValue>(_ number: Int, _ name: StaticString, _ values: inout [Value]) {
        guard !values.isEmpty else { return }
        key(name)
        for (place, value) in values.enumerated() {
            append(place == 0 ? "[" : ",")
            value.write(to: &self)
            cutter.cut(&output)
        }
        append("]")
    }

    private mutating func key(_ name: StaticString) {
        append(output.last == UInt8(ascii: "{") ? "\"" : ",\"")
        append(name)
        append("\":")
    }

    mutating func append(_ text: StaticString) {
        // Safe: the buffer is a constant of the program.
        text.withUTF8Buffer { unsafe output.append(contentsOf: $0) }
    }

    /// - Parameter text: has nothing that must be escaped.
    mutating func quote(_ text: String) {
        output.append(UInt8(ascii: "\""))
        output.append(contentsOf: text.utf8)
        output.append(UInt8(ascii: "\""))
    }
}

/// Gives one member of an object to the field of its name: `range_end` and `rangeEnd` are the same.
private struct JSONFieldReader: FieldVisitor {
    let member: JSONObject.Member
    var failure: MalformedMessage?

    mutating func field<Value: Scalar>(_ number: Int, _ name: StaticString, _ value: inout Value) {
        if isNamed(name), let found: Value = read(member.value) { value = found }
    }

    mutating func field<Value: Message>(_ number: Int, _ name: StaticString, _ value: inout Value?) {
        if isNamed(name) { value = read(member.value) }
    }

    mutating func field<Value: FieldValue>(_ number: Int, _ name: StaticString, _ values: inout [Value]) {
        guard isNamed(name) else { return }
        guard let elements = member.value.array else { return failure = MalformedMessage("\(name): expected an array") }
        values = elements.compactMap { read($0) }
    }

    private mutating func read<Value: FieldValue>(_ json: JSONValue) -> Value? {
        do {
            return try Value(json: json)
        } catch {
            failure = MalformedMessage("\(member.key): \(error)")
            return nil
        }
    }

    private func isNamed(_ name: StaticString) -> Bool {
        var given = member.key.utf8.makeIterator()
        // Safe: the buffer is a constant of the program.
        let isPrefix = name.withUTF8Buffer { letters in
            unsafe letters.allSatisfy { letter in
                guard letter != UInt8(ascii: "_") else { return true }
                let next = given.next()
                return (next == UInt8(ascii: "_") ? given.next() : next).map { $0 | 0x20 } == letter | 0x20
            }
        }
        return isPrefix && given.next() == nil
    }
}

extension Message {
    public init(json: JSONValue) throws(MalformedMessage) {
        self.init()
        guard let object = json.object else { throw MalformedMessage("expected an object") }
        for member in object.members where !member.value.isNull {
            var reader = JSONFieldReader(member: member)
            visit(&reader)
            if let failure = reader.failure { throw failure }
        }
    }

    public func write(to writer: inout JSONFieldWriter) {
        var message = self
        writer.append("{")
        message.visit(&writer)
        writer.append("}")
    }
}
