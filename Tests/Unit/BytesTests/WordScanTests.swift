import Testing

@testable import Bytes

struct WordScanTests {
    /// Texts that are shorter than a word, end with one, and end within one.
    private static let counts = [1, 7, 8, 9, 16, 19]

    /// Compares a search with a predicate, for every byte at every position.
    private func check(filler: UInt8, wanted: (UInt8) -> Bool, _ search: (Span<UInt8>, Int) -> Int) {
        var wrong: [[UInt8]] = []
        for count in Self.counts {
            for byte in UInt8.min...UInt8.max {
                for place in 0..<count {
                    var text = [UInt8](repeating: filler, count: count)
                    text[place] = byte
                    for start in [0, place, place + 1]
                    where search(text.span, start) != (wanted(byte) && start <= place ? place : count) {
                        wrong.append(text)
                    }
                }
            }
        }
        #expect(wrong.isEmpty, "\(wrong.prefix(3))")
    }

    @Test(arguments: [0x20, 0x23, 0x5D, 0x80, 0xFF] as [UInt8]) func findsWhatJSONEscapes(filler: UInt8) {
        check(filler: filler, wanted: { $0 < 0x20 || $0 == 0x22 || $0 == 0x5C }) { $0.endOfPlainJSON(from: $1) }
    }

    @Test(arguments: [0, 0x0A, 0xFF] as [UInt8]) func findsAByte(wanted: UInt8) {
        check(filler: wanted ^ 1, wanted: { $0 == wanted }) { $0.firstIndex(of: wanted, from: $1) ?? $0.count }
    }

    @Test func findsAByteAboveALimit() {
        check(filler: 0x7E, wanted: { $0 > 0x7E }) { text, start in
            text.firstIndex(from: start) { $0.marks(above: 0x7E) }
        }
    }

    @Test(arguments: counts) func comparesEveryPosition(count: Int) {
        let text = [UInt8](repeating: 0x61, count: count)
        for place in 0..<count {
            let equal = (UInt8.min...UInt8.max).map { byte in
                var other = text
                other[place] = byte
                return (text.span.equals(other.span), text.span.equals(other.span) { $0.lowercased })
            }
            #expect(equal.indices.filter { equal[$0].0 } == [0x61])
            #expect(equal.indices.filter { equal[$0].1 } == [0x41, 0x61])
        }
        let longer = text + [0]
        let isEqual = text.span.equals(longer.span)
        #expect(!isEqual)
    }

    @Test func lowercasesOnlyCapitals() {
        for byte in UInt8.min...UInt8.max {
            #expect(UInt64.repeating(byte).lowercased == .repeating(0x41...0x5A ~= byte ? byte + 0x20 : byte))
        }
    }
}
