import HTTP
import Testing

@Suite struct MultiplexedRequestTests {
    private static let head = [(":method", "PUT"), (":scheme", "http"), (":authority", "node"), (":path", "/a")]

    private func reader(_ fields: [(String, String)], takesParts: Bool = false) throws -> MultiplexedRequestReader {
        var policy = RequestPolicy(bodyBytes: 4)
        policy.takesParts = takesParts
        var reader = MultiplexedRequestReader(limits: HTTPLimits()) { _ in policy }
        try reader.begin(fields.map { (Array($0.utf8), Array($1.utf8)) }, hasBody: true)
        return reader
    }

    private func request(_ fields: [(String, String)], _ body: [UInt8] = []) throws -> HTTPRequest? {
        var reader = try reader(fields)
        for byte in body {
            try reader.receive([byte])
            guard try reader.next() == nil else { return nil }
        }
        try reader.receiveEnd()
        guard case .request(let request) = try reader.next() else { return nil }
        return request
    }

    @Test(arguments: [true, false]) func aRequestIsCompleteWhenItsStreamEnds(hasLength: Bool) throws {
        let fields = [("cookie", "a=1"), ("cookie", "b=2")] + (hasLength ? [("content-length", "3")] : [])
        let request = try #require(try request(Self.head + fields, [1, 2, 3]))
        #expect(request.body == [1, 2, 3] && request.pathIs("/a"))
        #expect(request.headers.all("cookie") == ["a=1; b=2"] && request.headers.all("host") == ["node"])
    }

    @Test(arguments: [
        ("a", "b\r\nauthorization: c"), ("a", "\0"), ("a: b\r\nc", "d"), ("Upper", "a"), ("", "a"), (":path", "/b"),
        (":protocol", "a"), ("connection", "close"), ("transfer-encoding", "chunked"), ("te", "gzip"),
        ("host", "other"), ("content-length", "1"), ("content-length", "3"), ("content-length", "+2"),
    ])
    func malformedFieldsAreRejected(name: String, value: String) {
        let error = #expect(throws: HTTPParseError.self) { try request(Self.head + [(name, value)], [1, 2]) }
        #expect(error?.status == .badRequest)
    }

    @Test(arguments: ["", "a", "/a b", "http://other/a"]) func malformedPathsAreRejected(path: String) {
        #expect(throws: HTTPParseError.self) { try request(Self.head.dropLast() + [(":path", path)]) }
    }

    @Test func partsAreReadOnlyWhenTheyAreWanted() throws {
        var reader = try reader(Self.head, takesParts: true)
        try reader.receive([1, 2, 3, 4, 5])
        try reader.receiveEnd()
        var parts: [[UInt8]] = []
        #expect(try reader.next() != nil)
        #expect(try reader.next() == nil)
        #expect(reader.unreadBytes == 5)
        for count in 1...3 {
            _ = reader.wantPart(2)
            guard case .part(let bytes, count == 3) = try reader.next() else { break }
            parts.append(bytes)
        }
        #expect(parts == [[1, 2], [3, 4], [5]])
    }
}
