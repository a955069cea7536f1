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

    /// A page is split into parts of this size when it has twice as many bytes.
    private static let pageBytes: Int = 2 << 10

    /// Name and value, each after its length, ascending by name. None is empty, and their bounds differ between nodes.
    private var pages: [[UInt8]] = []
    /// The size of all names and values, with 2 to 5 bytes for each pair.
    public private(set) var byteCount: Int = 0
    private(set) var hash: StateHash = .zero
    /// True if `hash` is a sum over the pairs. Disk format 7 hashes the whole encoding instead.
    private(set) var hashesPairs: Bool = false

    public init() {}

    public static func == (left: SessionState, right: SessionState) -> Bool {
        if left.byteCount != right.byteCount || left.hashesPairs == right.hashesPairs && left.hash != right.hash {
            return false
        }
        return left.pages == right.pages || left.encoded == right.encoded
    }

    /// Visits the pairs in order of name.
    public func forEach(_ body: (_ name: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) -> Void) {
        for page in pages { for pair in StatePairs(page) { body(pair.name, pair.value) } }
    }

    /// - Precondition: the changes ascend by name.
    /// - Complexity: O(bytes) of the pages that change, if the state hashes pairs before and after.
    func applying(_ changes: [Change], hashesPairs: Bool) -> SessionState {
        var state = self
        var isChanged = false
        var pending = changes[...]
        while let change = pending.first {
            let after = state.pages.partitionPoint { change.name.lexicographicallyPrecedes(StatePairs($0).firstName) }
            let place = max(0, after - 1)
            let end = state.pages.dropFirst(place + 1).first.map { StatePairs($0).firstName }
            let batch = end.map { end in pending.prefix { $0.name.lexicographicallyPrecedes(end) } } ?? pending
            if state.apply(batch, toPage: place) { isChanged = true }
            pending.removeFirst(batch.count)
        }
        guard isChanged else { return self }
        state.hashesPairs = hashesPairs
        if !hashesPairs || !self.hashesPairs { state.rehash() }
        return state
    }

    /// - Returns: false if nothing has changed.
    private mutating func apply(_ changes: ArraySlice<Change>, toPage place: Int) -> Bool {
        let old = pages.isEmpty ? [] : pages[place]
        var pairs = StatePairs(old)
        var next = pairs.next()
        var writer = ByteWriter(reserving: old.count)
        var copied = 0
        for change in changes {
            while next?.name.lexicographicallyPrecedes(change.name) == true { next = pairs.next() }
            let start = next?.bytes.startIndex ?? old.count
            writer.bytes += old[copied..<start]
            copied = start
            if let replaced = next, replaced.name.elementsEqual(change.name) {
                hash -= .statePair(replaced.bytes)
                copied = replaced.bytes.endIndex
            }
            guard let value = change.value else { continue }
            let offset = writer.count
            writer.appendLengthPrefixed(change.name)
            writer.appendLengthPrefixed(value)
            hash += .statePair(writer.bytes[offset...])
        }
        writer.bytes += old[copied...]
        guard writer.bytes != old else { return false }
        byteCount += writer.count - old.count
        if place > 0, pages[place - 1].count + writer.count <= Self.pageBytes {
            pages.replaceSubrange(place - 1...place, with: Self.pages(of: pages[place - 1] + writer.bytes))
        } else {
            pages.replaceSubrange(place..<min(place + 1, pages.count), with: Self.pages(of: writer.bytes))
        }
        return true
    }

    /// Copies without spare capacity. A large pair gets its own page.
    private static func pages(of encoded: [UInt8]) -> [[UInt8]] {
        var bounds = [0]
        for pair in StatePairs(encoded.count > 2 * pageBytes ? encoded : [])
        where pair.bytes.endIndex - bounds[bounds.count - 1] > pageBytes {
            bounds.append(pair.bytes.startIndex)
        }
        return zip(bounds, bounds.dropFirst() + [encoded.count]).filter { $0 < $1 }.map { [] + encoded[$0..<$1] }
    }

    private var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(byteCount)
        for page in pages { bytes += page }
        return bytes
    }

    private mutating func rehash() {
        hash = .zero
        if hashesPairs {
            for page in pages { for pair in StatePairs(page) { hash += .statePair(pair.bytes) } }
        } else if !pages.isEmpty {
            var hasher = ElementHasher(.sessionState)
            hasher.add(encoded)
            hash = hasher.finish()
        }
    }
}

extension SessionState: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.appendLengthPrefixed(encoded) }

    init(reading reader: inout ByteReader, hashesPairs: Bool) throws(ByteReader.Failure) {
        let encoded = try reader.readLengthPrefixedBytes(maxCount: Self.maximumBytes)
        var pairs = StatePairs(encoded)
        var previous: ArraySlice<UInt8>?
        while let (name, value, _) = try pairs.read() {
            guard previous?.lexicographicallyPrecedes(name) ?? true, UTF8Text.isValid(name), UTF8Text.isValid(value)
            else {
                throw .malformed("a session state is out of order, or not valid UTF-8")
            }
            previous = name
        }
        if !encoded.isEmpty { pages = Self.pages(of: encoded) }
        byteCount = encoded.count
        self.hashesPairs = hashesPairs
        rehash()
    }
}

/// The pairs in an encoded state, or in a page of it.
private struct StatePairs: Sequence, IteratorProtocol {
    typealias Pair = (name: ArraySlice<UInt8>, value: ArraySlice<UInt8>, bytes: ArraySlice<UInt8>)

    private let encoded: [UInt8]
    private var reader: ByteReader

    init(_ encoded: [UInt8]) {
        self.encoded = encoded
        reader = ByteReader(encoded)
    }

    var firstName: ArraySlice<UInt8> { first { _ in true }?.name ?? [] }

    mutating func read() throws(ByteReader.Failure) -> Pair? {
        guard !reader.isAtEnd else { return nil }
        let start = encoded.count - reader.remaining
        let name = try reader.readLengthPrefixedSlice(maxCount: Name.maximumCount)
        let value = try reader.readLengthPrefixedSlice(maxCount: reader.remaining)
        return (name, value, encoded[start..<encoded.count - reader.remaining])
    }

    mutating func next() -> Pair? {
        do { return try read() } catch { invariantFailure("a stored session state is corrupt: \(error)") }
    }
}

extension StateHash {
    fileprivate static func statePair(_ encoded: ArraySlice<UInt8>) -> StateHash {
        var hasher = ElementHasher(.statePair)
        hasher.add(Array(encoded))
        return hasher.finish()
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
