import Bytes
import Testing

@Suite struct KeyComparisonTests {
    private static let keys: [[UInt8]] = (0...18).flatMap { count in
        [(0..<count).map { UInt8(200 + $0) }, (0..<count).map { $0 == count - 1 ? 0 : UInt8(200 + $0) }]
    }

    @Test func aHeadIsTheNextEightBytesPaddedWithZeros() {
        for key in Self.keys {
            for offset in 0...key.count {
                let padded = (key[offset...] + [UInt8](repeating: 0, count: 8)).prefix(8)
                #expect(KeyOrder.head(of: key, from: offset) == padded.reduce(0) { $0 << 8 | UInt64($1) })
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
