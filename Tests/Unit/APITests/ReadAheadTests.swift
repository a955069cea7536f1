import Bytes
import Testing

@testable import Export

struct ReadAheadTests {
    /// The records, and then the error or whether the export is complete.
    private func events(of lines: [String], readingAhead byteCount: Int?) -> [String] {
        var rest = lines[...]
        var reader = ExportReader(Selection(), newPrefix: nil) { rest.popFirst().map { Array("\($0)\n".utf8) } }
        var events: [String] = []
        func note(_ record: ExportReader.Record, line: Int) { events.append("\(line) \(record)") }
        do {
            if let byteCount {
                let serially: Concurrently = { background, foreground in
                    let before = rest
                    background()
                    #expect(before.dropLast(rest.count + 1).joined().count < byteCount)
                    try foreground()
                }
                try reader.forEach(readingAhead: byteCount, serially, note)
            } else {
                try reader.forEach(note)
            }
            return events + ["\(reader.isComplete)"]
        } catch {
            return events + ["\(error)"]
        }
    }

    @Test("Reading ahead is bounded, and changes neither the records nor the place of an error", arguments: 1...30)
    func sameRecords(seed: Int) {
        var random = SeededRandom(seed: UInt64(seed))
        var lines = (0..<20).flatMap { number in
            [#"{"type":"key","key":"k\#(number)","value":"v"}"#, #"{"type":"session","session":"s\#(number)"}"#]
                + (0..<Int.random(in: 0...5, using: &random)).map { #"{"type":"entry","data":\#($0)}"# }
        }
        lines.append(#"{"type":"end","complete":false}"#)
        let isDamaged = Bool.random(using: &random)
        if isDamaged { lines.insert("not JSON", at: .random(in: lines.indices, using: &random)) }
        let expected = events(of: lines, readingAhead: nil)
        #expect((expected.last == "false") != isDamaged)
        #expect(events(of: lines, readingAhead: 1 << Int.random(in: 0...15, using: &random)) == expected)
    }
}
