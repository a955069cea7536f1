import Bytes
import Testing

@Suite struct SavedTextTests {
    @Test(arguments: [false, true], ["", "\u{FEFF}"])
    func utf16IsTranscoded(_ isBigEndian: Bool, _ mark: String) throws {
        let bytes = (mark + "{ä😀").utf16.map { isBigEndian ? $0.byteSwapped : $0 }
            .flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        #expect(try SavedText.utf8(bytes) == Array("{ä😀".utf8))
        #expect(throws: SavedText.Failure.self) { try SavedText.utf8(bytes.dropLast()) }
        #expect(throws: SavedText.Failure.self) { try SavedText.utf8(bytes.dropLast(2)) }
    }

    @Test(arguments: [
        ("{\n// a\n}", "comments: remove the one in line 2"), ("{\"a\": 1,\r\n}", "trailing commas"),
        ("[1, ]", "trailing commas"), ("{'a': 1}", "double quotes"), ("{\u{201C}a\u{201D}: 1}", "double quotes"),
        ("{\"a\":\u{A0}1}", "non-breaking"), ("{\"a\": }", "unexpected character"),
        (" ", "empty"), ("```json\n{}\n```", "Markdown"),
    ])
    func mistakesInJSONAreNamed(_ text: String, _ words: String) {
        let failure = #expect(throws: SavedText.Failure.self) { try SavedText.json(Array(text.utf8)) }
        #expect(failure?.description.contains(words) == true)
    }

    @Test func concatenatedPEMFilesAreSeparated() throws {
        let text = " a\r-----END A-----\u{FEFF}-----BEGIN B----- "
        #expect(try SavedText.pem(Array(text.utf8)) == Array("a\n-----END A-----\n-----BEGIN B-----\n".utf8))
    }
}
