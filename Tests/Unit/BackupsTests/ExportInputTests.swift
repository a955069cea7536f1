import Bytes
import Testing

@testable import Export

@Suite struct ExportInputTests {
    @Test func linesDoNotDependOnThePieces() throws {
        let text = "{é\t😀😀}\r\n\r\nb\rlonger than a word\n\n😀"
        let bytes = Array(text.utf8)
        for size in 1...bytes.count {
            var rest = bytes[...]
            var reader = LineReader {
                defer { rest = rest.dropFirst(size) }
                return rest.isEmpty ? nil : Array(rest.prefix(size))
            }
            var lines: [String] = []
            while let line = try reader.next() { lines.append(String(decoding: line, as: UTF8.self)) }
            #expect(lines == ["{é\t😀😀}", "", "b", "longer than a word", "", "😀"], "pieces of \(size)")
        }
    }

    @Test func splittingFieldsAgreesWithTheParserOnEveryEdit() {
        let document = Array(
            #"{"k": [-10.5e+3, 0, true, null, {}, []], "name":"a long \"text\"\n\u0061 \\", "xy":false}"#.utf8)
        for place in document.indices {
            let replacements = [[]] + "\"\\{}[],:0-+.e \t\u{1}".utf8.map { [$0] }
            for text in replacements.map({ document[..<place] + $0 + document[(place + 1)...] }) + [document[..<place]]
            {
                let isScanned = (try? Fields(text)) != nil
                #expect(isScanned == (text.parsed != nil), "\(String(decoding: text, as: UTF8.self))")
            }
        }
    }
}
