import Testing

@testable import Bytes

struct JSONScanTests {
    @Test("Every byte is classified at every position of a word", arguments: [0x20, 0x23, 0x5D, 0x80, 0xFF] as [UInt8])
    func everyByte(filler: UInt8) {
        for byte in UInt8.min...UInt8.max {
            let ends = (0..<19).map { place in
                var text = [UInt8](repeating: filler, count: 19)
                text[place] = byte
                return text.span.endOfPlainJSON(from: 0)
            }
            let needsEscape = byte < 0x20 || byte == 0x22 || byte == 0x5C
            #expect(ends == (0..<19).map { needsEscape ? $0 : 19 })
        }
    }
}
