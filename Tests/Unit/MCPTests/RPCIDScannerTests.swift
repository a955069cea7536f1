import Bytes
import Testing

@testable import MCP

/// The id of a request that cannot be read as a whole.
@Suite struct RPCIDScannerTests {
    /// Texts that are no JSON, each for a reason of its own, or say too much.
    static let broken: [(text: String, id: JSONValue?)] = [
        (#"{"jsonrpc":"2.0","id":9,"params":{"code":"cut off \ud83d"}}"#, 9),
        (#"{"params":{"code":"\udc00 \" } , {","a":[1,{"id":3}]},"method":"m" , "id" : "é\n" }"#, "é\n"),
        (#"{"id":18446744073709551615,"id":2}"#, .unsigned(.max)), (#"{"id":1,"a":NaN}"#, 1),
        (#"{"a":1e999,"id":-1}"#, -1), ("{\"a\":\"\u{1}\n\",\"id\":1}", 1), (#"{"a":1,"id":2,}"#, 2),
        (#"{"a":\#(String(repeating: "[", count: 100) + String(repeating: "]", count: 100)),"id":5}"#, 5),
        (#"{"id":7,"method":"tools/c"#, 7), (#"{"a":"\x","id":1.0}"#, .number(1)),
        // Cut off within the id, or none at all.
        (#"{"method":"m","id":12"#, nil), (#"{"method":"m","params":{"id":7},"x"}"#, nil), (#"{"id":1.5,}"#, nil),
        (#"{"id":null,}"#, nil), (#"{"id":{"id":1},}"#, nil), (#"{"id":"\ud83d"}"#, nil), (#"[{"id":1},]"#, nil),
        ("", nil), ("}}]", nil), (#""id":7"#, nil), (#"{"a":"id":7"#, nil),
        (#"{"id":"\#(String(repeating: "i", count: 100_000))","a":1}"#, nil),
    ]

    @Test(arguments: broken)
    func theIDIsFoundWhateverElseIsWrong(text: String, id: JSONValue?) {
        let bytes = Array(text.utf8)
        #expect(RPCText.id(in: bytes)?.value == id, "\(text.prefix(200))")
        for size in [1, 2, 7] {
            var scanner = RPCIDScanner()
            for start in stride(from: 0, to: bytes.count, by: size) {
                scanner.read(Array(bytes[start..<min(start + size, bytes.count)]))
            }
            #expect(scanner.id?.value == id, "\(text.prefix(200)) in pieces of \(size)")
        }
    }

    @Test func bytesThatAreNoTextDoNotMatter() {
        let text = Array(#"{"a":"b"#.utf8) + [0xFF, 0xC0] + Array(#"","id":"c"}"#.utf8)
        #expect(RPCText.id(in: text)?.value == "c")
    }

    @Test func aByteOrderMarkIsPassedOver() throws {
        #expect(try RPCText.document([0xEF, 0xBB, 0xBF] + Array("{}".utf8)) == [:])
    }
}
