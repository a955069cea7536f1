import Bytes
import Testing

@Suite struct SavedTextTests {
    @Test(arguments: ["", "\u{FEFF}"])
    func onlyUTF8IsRead(_ mark: String) throws {
        #expect(try SavedText.utf8(Array((mark + "ä").utf8)) == Array("ä".utf8))
        #expect(try SavedText.json(Array((mark + "{}").utf8)) == [:])
        let utf16 = (mark + "{}").utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        #expect(throws: SavedText.Failure.notUTF8) { try SavedText.utf8(utf16) }
        #expect(throws: SavedText.Failure.notUTF8) { try SavedText.json(utf16) }
    }

    @Test func anErrorInJSONNamesItsLine() {
        #expect(throws: SavedText.Failure("expected a quoted key in line 2")) {
            try SavedText.json(Array("{\"a\": 1,\r\n}".utf8))
        }
    }
}
