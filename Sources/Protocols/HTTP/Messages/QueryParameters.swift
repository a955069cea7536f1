import Bytes

/// The decoded parameters of a query, in order. `+` is a space, as HTML forms and most client libraries send it.
public struct QueryParameters: Sendable {
    public struct Parameter: Sendable, Hashable {
        public let name: ArraySlice<UInt8>
        /// Empty for both `name=` and `name`.
        public let value: ArraySlice<UInt8>

    }

    /// The query, or its decoded names and values if it has escapes.
    private var text: ArraySlice<UInt8> = []
    /// As offsets into `text`.
    private var places: [(name: Range<Int>, value: Range<Int>)] = []

    /// Nil if a percent sign is not followed by two hexadecimal digits. A nil query has no parameters.
    public init?(_ query: ArraySlice<UInt8>?) {
        guard let query, !query.isEmpty else { return }
        text = query
        places.reserveCapacity(4)
        let bytes = query.span
        var start = 0
        while start < bytes.count {
            let end = bytes.firstIndex(of: UInt8(ascii: "&"), from: start) ?? bytes.count
            let equals = bytes.extracting(first: end).firstIndex(of: UInt8(ascii: "="), from: start) ?? end
            if start < end { places.append((start..<equals, min(equals + 1, end)..<end)) }
            start = end + 1
        }
        guard !RequestTarget.hasEscapes(bytes) || decode() else { return nil }
    }

    private mutating func decode() -> Bool {
        var decoded: [UInt8] = []
        for (index, place) in places.enumerated() {
            guard let name = RequestTarget.decoded(slice(place.name), plusIsSpace: true),
                let value = RequestTarget.decoded(slice(place.value), plusIsSpace: true)
            else { return false }
            let middle = decoded.count + name.count
            places[index] = (decoded.count..<middle, middle..<middle + value.count)
            decoded += name
            decoded += value
        }
        text = decoded[...]
        return true
    }

    @inline(__always)
    private func slice(_ range: Range<Int>) -> ArraySlice<UInt8> {
        text[text.startIndex + range.lowerBound..<text.startIndex + range.upperBound]
    }

    public var count: Int { places.count }

    @inline(__always)
    public subscript(index: Int) -> Parameter {
        Parameter(name: slice(places[index].name), value: slice(places[index].value))
    }

    public var parameters: [Parameter] { places.indices.map { self[$0] } }

    /// True if the query is valid and has this parameter. Parsing it instead adds 1.3 % to a read of two entries.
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
            if byte == UInt8(ascii: "%") {
                guard bytes.count - index >= 2, let high = Hex.value(ofDigit: bytes[index]),
                    let low = Hex.value(ofDigit: bytes[index + 1])
                else { return false }
                byte = high << 4 | low
                index += 2
            } else if byte == UInt8(ascii: "&") || byte == UInt8(ascii: "=") {
                if matched == name.count { isFound = true }
                matched = byte == UInt8(ascii: "&") ? 0 : nil
                continue
            }
            if let count = matched, count < name.count, name[count] == byte {
                matched = count + 1
            } else {
                matched = nil
                index = bytes.firstIndex(from: index) {
                    $0.marks(of: UInt8(ascii: "&")) | $0.marks(of: UInt8(ascii: "%"))
                }
            }
        }
        return isFound || matched == name.count
    }

    /// The first value of `name`, compared byte by byte.
    public func first(_ name: String) -> [UInt8]? { firstSlice(name).map(Array.init) }

    /// As ``first(_:)``, without a copy. It keeps the head of the request in memory.
    public func firstSlice(_ name: String) -> ArraySlice<UInt8>? {
        for place in places where place.name.count == name.utf8.count {
            let bytes: Span<UInt8> = text.span.extracting(place.name)
            guard name.withUTF8Span({ bytes.equals($0) }) else { continue }
            return slice(place.value)
        }
        return nil
    }

    /// All values of `name`, in order.
    public func all(_ name: String) -> [[UInt8]] {
        parameters.filter { $0.name.elementsEqual(name.utf8) }.map { Array($0.value) }
    }
}
