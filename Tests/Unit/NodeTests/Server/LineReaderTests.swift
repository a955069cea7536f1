import Bytes
import MCP
import Testing

@testable import Node

/// Messages are cut at line ends, wherever the bytes were.
@Suite struct LineReaderTests {
    /// All lines of a text that comes in pieces, and of its end.
    private func lines(_ pieces: [[UInt8]], limit: Int) -> [String] {
        var reader = LineReader(limit: limit)
        var lines: [LineReader.Line] = []
        for piece in pieces { lines += piece.withUnsafeBytes { reader.lines(in: $0) } }
        if let last = reader.end() { lines.append(last) }
        return lines.map { line in
            switch line {
            case .text(let text): String(decoding: text, as: UTF8.self)
            case .tooLong(let id): id.map { "too long: \($0.value)" } ?? "too long"
            }
        }
    }

    static let texts: [(text: String, lines: [String])] = [
        ("", []),
        ("a", ["a"]),
        ("a\nbc\n", ["a", "bc"]),
        ("a\r\nb\r\n", ["a", "b"]),
        ("\n\r\n \t\r\n\n", []),
        ("a\rb\n", ["a\rb"]),
        ("a\r", ["a"]),
        ("12345678\n", ["12345678"]),
        ("12345678\r\n", ["12345678"]),
        ("12345678\r", ["12345678"]),
        ("123456789\nb\n", ["too long", "b"]),
        ("12345678\r9\nb\n", ["too long", "b"]),
        ("12345678\r\r\nb", ["too long", "b"]),
        ("1234567\r\r\nb", ["1234567\r", "b"]),
        ("          \nb", ["too long", "b"]),
        ("123456789", ["too long"]),
        (
            "a\n1234567890123456789012345\r\n\r\nb\r\n123456789\n123456789\nc",
            ["a", "too long", "b", "too long", "too long", "c"]
        ),
    ]

    @Test(arguments: texts)
    func linesAreTheSameWhereverTheyAreCut(_ text: String, _ expected: [String]) {
        let bytes = Array(text.utf8)
        #expect(lines([bytes], limit: 8) == expected)
        #expect(lines(bytes.map { [$0] }, limit: 8) == expected)
        for first in 0...bytes.count {
            for second in first...bytes.count {
                let pieces = [Array(bytes[..<first]), Array(bytes[first..<second]), Array(bytes[second...])]
                #expect(lines(pieces, limit: 8) == expected, "\(first), \(second)")
            }
        }
    }

    @Test func aLineThatIsTooLongIsToldOnceWithTheIDOfTheRequest() {
        let request = #"{"method":"m","params":{"id":1},"id":7}"#
        for size in 1...40 {
            var reader = LineReader(limit: 4)
            let bytes = Array((request + "\r\nabcd\n" + request).utf8)
            var lines: [LineReader.Line] = []
            for start in stride(from: 0, to: bytes.count, by: size) {
                lines += bytes[start..<min(start + size, bytes.count)].withUnsafeBytes { reader.lines(in: $0) }
            }
            #expect(lines == [.tooLong(RPCID(7)), .text(Array("abcd".utf8))])
            let last = [reader.end(), reader.end()]
            #expect(last == [.tooLong(RPCID(7)), nil])
        }
    }
}
