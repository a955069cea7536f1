import Bytes

/// The state of a session log: JSON values by name.
public struct SessionState: Sendable, Equatable {
    /// Sets a name, or removes it.
    public struct Change: Sendable, Equatable {
        /// UTF-8 of at most ``Name/maximumCount`` bytes; it may be empty.
        public let name: [UInt8]
        /// JSON text; `nil` removes the name.
        public let value: [UInt8]?

        public init(name: [UInt8], value: [UInt8]?) {
            self.name = name
            self.value = value
        }
    }

    /// The limit of ``byteCount``. Not a setting, since all members must reject the same writes.
    public static let maximumBytes: Int = 1 << 20

    /// Name and value, each after its length, ascending by name.
    private var pairs: [UInt8] = []
    private(set) var hash: StateHash = .zero

    public init() {}

    private init(pairs: [UInt8]) {
        self.pairs = pairs
        var hasher: ElementHasher = ElementHasher(.sessionState)
        hasher.add(pairs)
        hash = pairs.isEmpty ? .zero : hasher.finish()
    }

    /// The size of all names and values, with 2 to 5 bytes for each pair.
    public var byteCount: Int { pairs.count }

    /// Visits the pairs in order of name.
    public func forEach(_ body: (_ name: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) -> Void) {
        do { try Self.read(pairs, body) } catch { preconditionFailure("a stored session state is corrupt: \(error)") }
    }

    /// - Precondition: the changes ascend by name.
    /// - Complexity: O(bytes) of the state and the changes.
    func applying(_ changes: [Change]) -> SessionState {
        guard !changes.isEmpty else { return self }
        var writer: ByteWriter = ByteWriter(reserving: pairs.count)
        var pending: ArraySlice<Change> = changes[...]
        func writeNextChange() {
            let change: Change = pending.removeFirst()
            guard let value = change.value else { return }
            writer.appendLengthPrefixed(change.name)
            writer.appendLengthPrefixed(value)
        }
        forEach { name, value in
            while pending.first?.name.lexicographicallyPrecedes(name) == true { writeNextChange() }
            if pending.first?.name.elementsEqual(name) == true { return writeNextChange() }
            writer.appendLengthPrefixed(name)
            writer.appendLengthPrefixed(value)
        }
        while !pending.isEmpty { writeNextChange() }
        // A copy without spare capacity.
        return SessionState(pairs: [] + writer.bytes[...])
    }

    private static func read(
        _ pairs: [UInt8], _ body: (ArraySlice<UInt8>, ArraySlice<UInt8>) -> Void
    ) throws(ByteReader.Failure) {
        var reader: ByteReader = ByteReader(pairs)
        while !reader.isAtEnd {
            let name: ArraySlice<UInt8> = try reader.readLengthPrefixedSlice(maxCount: Name.maximumCount)
            body(name, try reader.readLengthPrefixedSlice(maxCount: reader.remaining))
        }
    }
}

extension SessionState: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.appendLengthPrefixed(pairs) }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let pairs: [UInt8] = try reader.readLengthPrefixedBytes(maxCount: Self.maximumBytes)
        var previous: ArraySlice<UInt8>?
        var isValid: Bool = true
        try Self.read(pairs) { name, value in
            if previous?.lexicographicallyPrecedes(name) == false { isValid = false }
            if !UTF8Text.isValid(name) || !UTF8Text.isValid(value) { isValid = false }
            previous = name
        }
        guard isValid else { throw .malformed("a session state is out of order, or not valid UTF-8") }
        self.init(pairs: pairs)
    }
}

// The bytes of a change: name (length, bytes), u8 (0: remove), value (length, bytes) if it is 1.
extension SessionState.Change: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        name.encode(into: &writer)
        value.encode(into: &writer)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        name = try reader.readLengthPrefixedBytes(maxCount: Name.maximumCount)
        value = try reader.readFlag() ? try reader.readLengthPrefixedBytes(maxCount: reader.remaining) : nil
        guard UTF8Text.isValid(name), UTF8Text.isValid(value ?? []) else {
            throw .malformed("a change of a session state is not valid UTF-8")
        }
    }
}
