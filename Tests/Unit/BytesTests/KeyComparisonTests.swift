import Bytes
import Testing

@Suite struct KeyComparisonTests {
    private static let keys: [[UInt8]] = (200...218).flatMap { (end: UInt8) -> [[UInt8]] in
        [Array(200..<end), Array(200..<end) + [0]]
    }

    @Test func aHeadIsTheNextEightBytesPaddedWithZeros() {
        for key in Self.keys {
            for offset in 0...key.count {
                let padded = (key[offset...] + [UInt8](repeating: 0, count: 8)).prefix(8)
                let expected = padded.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
                #expect(KeyOrder.head(of: key, from: offset) == expected)
            }
        }
    }

    @Test func comparisonsAgreeWithThoseOfArrays() {
        for left in Self.keys {
            for right in Self.keys {
                #expect(KeyOrder.areEqual(left, right) == (left == right))
                #expect(KeyOrder.key(left, startsWith: right) == left.starts(with: right))
            }
        }
    }
}
