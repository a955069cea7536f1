import Bytes
import Testing
import Tiers

@Suite("Hex, Base64 and BytePattern")
struct TextTests {
    @Test("hexadecimal round trip, and what is refused")
    func hex() {
        let all = [UInt8](0...255)
        #expect(Hex.decode(Hex.encode(all)) == all)
        #expect(Hex.encode([0x0A, 0xF0]) == "0af0")
        #expect(Hex.encode(0x0123_4567_89AB_CDEF as UInt64) == "0123456789abcdef")
        #expect(Hex.encode(0 as UInt64) == "0000000000000000")
        #expect(Hex.encode(0xFEDC_BA98_7654_3210 as UInt64) == "fedcba9876543210")
        #expect(Hex.decode("0aF0") == [0x0A, 0xF0])
        #expect(Hex.decode("") == [])
        for refused in ["0", "0g", "+1", " 0", "é", "/:", "@`"] { #expect(Hex.decode(refused) == nil, "\(refused)") }
    }

    @Test("base 64 of every length round trips")
    func base64Lengths() {
        for count in 0...256 {
            let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 251 &+ count) }
            #expect(Base64.decode(Base64.encode(bytes)) == bytes)
        }
        #expect(Base64.encode([0xFB, 0xFF, 0xBF]) == "+/+/")
    }

    @Test(
        "base 64 that is not the one spelling is refused",
        arguments: [
            "Zg", "Zg=", "Zh==", "Zm9=", "Zg==Zg==", "Z===", "====", "Zm 9", "Zm9v\n", "-_-_", "Zm9v=", "=Zm9", "Z=g=",
            "QR==", "Zm9v====",
        ])
    func base64Refused(text: String) {
        #expect(Base64.decode(text) == nil)
    }

    @Test("a pattern is found where it stands, and only there", .slow)
    func patterns() {
        // All of two letters: their beginnings repeat.
        func word(_ bits: Int, _ count: Int) -> [UInt8] { (0..<count).map { UInt8(bits >> $0 & 1) } }
        for text in (0..<512).map({ word($0, 9) }) {
            for (count, bits) in (0...5).flatMap({ count in (0..<1 << count).map { (count, $0) } }) {
                let pattern = word(bits, count)
                let isThere = (0...text.count - count).contains { text[$0...].starts(with: pattern) }
                #expect(BytePattern(pattern).isIn(text[...]) == isThere, "\(pattern) in \(text)")
            }
        }
        #expect(!BytePattern([1, 2, 3]).isIn([1, 2]))
    }
}
