import Testing

@testable import HTTP

@Suite struct TokenScanTests {
    @Test func aTokenEndsAtItsFirstOtherByte() {
        let name = Array("azAZ-09_Content-Type".utf8)
        for byte in UInt8.min...UInt8.max {
            let ends = name.indices.map { place in
                var bytes = name
                bytes[place] = byte
                return bytes.span.endOfToken(from: 0)
            }
            #expect(ends == name.indices.map { ASCII.isToken(byte) ? name.count : $0 }, "byte \(byte)")
        }
    }
}
