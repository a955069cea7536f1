import Testing

@testable import Bytes

struct ByteOutputTests {
    @Test func keepsOnlyWhatIsWritten() {
        var bytes = Array("<".utf8)
        let copy = bytes
        bytes.append(atMost: 64) { output in
            output.append("a")
            output.append(utf8: "é")
            output.appendDecimal(1_234, digitCount: 3)
            output.appendHex(0xABC, digitCount: 4)
            output.appendLengthPrefixed(copy.span)
            output.append(word: 0x3837_3635_3433_3231)
        }
        #expect(String(decoding: bytes, as: UTF8.self) == "<aé2340abc\u{1}<12345678")
        #expect(copy == Array("<".utf8))
    }

    @Test func aWriteBeyondTheCapacityTraps() async {
        await #expect(processExitsWith: .failure) {
            var bytes: [UInt8] = []
            bytes.reserveCapacity(64)
            bytes.append(atMost: 7) { $0.append(word: 1) }
        }
    }
}
