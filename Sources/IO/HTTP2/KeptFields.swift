import Bytes
import CNGHTTP2

/// Collects the request fields that the owner of a connection needs, one head at a time.
///
/// Consecutive requests usually repeat their values, and then share one array of them.
struct KeptFields {
    private let names: [[UInt8]]
    /// The lengths of the names, which rule out most fields without a look at the names.
    private let lengths: [Int]
    /// In the order of `names`. Those that the current head has not set are left from earlier heads.
    private var values: [[UInt8]?]
    /// A bit for each value that the current head has set.
    private var present: UInt64 = 0

    init(names: [[UInt8]]) {
        invariant(names.count <= UInt64.bitWidth, "\(names.count) kept fields exceed the limit of 64")
        self.names = names
        lengths = names.map(\.count)
        values = Array(repeating: nil, count: names.count)
    }

    mutating func beginHead() { present = 0 }

    /// Keeps the value if the name is one of those wanted.
    mutating func add(name: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>) {
        guard let place = lengths.indices.first(where: { lengths[$0] == name.count && name.equals(names[$0]) }) else {
            return
        }
        let kept: UnsafeBufferPointer<UInt8> = UnsafeBufferPointer(
            rebasing: value.prefix(HTTP2Connection.maximumFieldBytes))
        if values[place].map(kept.equals) != true { values[place] = Array(kept) }
        present |= 1 << place
    }

    /// The values of the current head; `nil` for those that it lacks.
    mutating func endHead() -> [[UInt8]?] {
        for place in values.indices where present & 1 << place == 0 && values[place] != nil { values[place] = nil }
        return values
    }
}

extension UnsafeBufferPointer<UInt8> {
    fileprivate func equals(_ bytes: [UInt8]) -> Bool {
        guard count == bytes.count, let baseAddress else { return isEmpty && bytes.isEmpty }
        return memcmp(baseAddress, bytes, count) == 0
    }
}
