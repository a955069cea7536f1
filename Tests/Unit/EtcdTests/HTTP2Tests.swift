import HTTP2
import Testing

/// Frames by RFC 9113, section 6.
private enum Frame: UInt8 {
    case data, headers, priority, reset, settings, pushPromise, ping, goAway, windowUpdate, continuation

    func callAsFunction(_ stream: Int, flags: UInt8 = 0, _ payload: [UInt8] = []) -> [UInt8] {
        let head: [Int] = [0, payload.count >> 8, payload.count, Int(rawValue), Int(flags), 0, 0, stream >> 8, stream]
        return head.map { UInt8(truncatingIfNeeded: $0) } + payload
    }
}

@Suite struct HTTP2Tests {
    private static let opening = bytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n") + Frame.settings(0)
    /// `POST http:///` from HPACK's static table.
    private static func request(_ stream: Int) -> [UInt8] { Frame.headers(stream, flags: 4, [0x83, 0x86, 0x84]) }

    private func feed(_ pieces: [[UInt8]]) -> (events: String, isFinished: Bool) {
        let connection = HTTP2Connection(keeping: [bytes(":path")])
        for piece in pieces {
            piece.withUnsafeBytes(connection.receive)
            #expect(connection.takeOutput(atMost: .max).count < 1 << 20)
        }
        let events = connection.takeEvents().flatMap { event -> [UInt8] in
            switch event {
            case .request(let stream): stream.fields[0] ?? []
            case .data(_, let data): Array(data)
            case .end: bytes(".")
            case .drained, .closed: []
            }
        }
        return (String(decoding: events, as: UTF8.self), connection.isFinished)
    }

    @Test func aRequestIsTheSameAtEverySplitPoint() {
        let whole = Self.opening + Self.request(1) + Frame.data(1, flags: 1, bytes("body"))
        for cut in 0...whole.count { #expect(feed([Array(whole[..<cut]), Array(whole[cut...])]) == ("/body.", false)) }
    }

    @Test func aRequestDoesNotInheritFieldsOfThePreviousOne() {
        func request(_ stream: Int, token: String?) -> [UInt8] {
            let name: [UInt8] = [0, 5] + bytes("token")
            let field: [UInt8] = token.map { name + [UInt8($0.utf8.count)] + bytes($0) } ?? []
            return Frame.headers(stream, flags: 4, [0x83, 0x86, 0x84] + field)
        }
        let tokens = ["one", "one", nil, "two", "owt", "", nil]
        let connection = HTTP2Connection(keeping: [bytes("token")])
        let requests = tokens.enumerated().flatMap { request(2 * $0.offset + 1, token: $0.element) }
        (Self.opening + requests).withUnsafeBytes(connection.receive)
        #expect(connection.takeEvents().map { $0.stream.fields[0] } == tokens.map { $0.map(bytes) })
    }

    /// A few of them are served, and a flood ends the connection.
    private func expectGuard(
        few: Int, many: Int, _ location: SourceLocation = #_sourceLocation, _ pieces: (Range<Int>) -> [[UInt8]]
    ) {
        #expect(!feed([Self.opening] + pieces(0..<few)).isFinished, sourceLocation: location)
        #expect(feed([Self.opening] + pieces(0..<many)).isFinished, sourceLocation: location)
    }

    @Test func resetsByTheClient() {
        expectGuard(few: 900, many: 5000) {
            $0.map { (place: Int) in Self.request(2 * place + 1) + Frame.reset(2 * place + 1, [0, 0, 0, 8]) }
        }
    }

    @Test func aClientThatIsServedMayCancelAsOften() {
        let (connection, head) = (HTTP2Connection(keeping: []), HTTP2Fields([(":status", "200")]))
        Self.opening.withUnsafeBytes(connection.receive)
        for id in stride(from: 1, to: 20_000, by: 4) {
            Self.request(id).withUnsafeBytes(connection.receive)
            for stream in connection.openStreams { connection.write([1], to: stream, head: head) }
            #expect(!connection.takeOutput(atMost: .max).isEmpty)
            let cancellations =
                Frame.reset(id, [0, 0, 0, 8]) + Self.request(id + 2) + Frame.reset(id + 2, [0, 0, 0, 8])
            cancellations.withUnsafeBytes(connection.receive)
        }
        #expect(!connection.isFinished)
    }

    @Test func resetsThatTheClientProvokes() {
        // Each byte is the field `accept-encoding: gzip, deflate`, which counts as 60 bytes.
        let largeHead = [UInt8](repeating: 0x90, count: HTTP2Connection.maximumHeaderBytes / 60 + 1)
        expectGuard(few: 900, many: 1100) {
            $0.map { (place: Int) in Frame.headers(2 * place + 1, flags: 4, largeHead) }
        }
    }

    @Test func overflowsOfAStreamsWindow() {
        func overflows(_ places: Range<Int>) -> [[UInt8]] {
            places.map { Self.request(2 * $0 + 1) + Frame.windowUpdate(2 * $0 + 1, [0x7F, 255, 255, 255]) }
        }
        // nghttp2 1.67 and later end the connection at the first; earlier releases reset the stream.
        let endsAtOnce = feed([Self.opening] + overflows(0..<1)).isFinished
        expectGuard(few: endsAtOnce ? 0 : 900, many: 1100) { overflows($0) }
    }

    @Test func aStreamThatIsAnsweredEarlyWaitsForItsEnd() {
        let (connection, head) = (HTTP2Connection(keeping: []), HTTP2Fields([(":status", "200")]))
        (Self.opening + Self.request(1) + Self.request(3)).withUnsafeBytes(connection.receive)
        for stream in connection.openStreams { connection.finish(stream, head) }
        _ = connection.takeOutput(atMost: .max)
        Frame.data(1, flags: 1).withUnsafeBytes(connection.receive)
        #expect(connection.openStreams.count == 1)
        for _ in 0..<2 { connection.secondPassed() }
        #expect(connection.takeOutput(atMost: .max) == Frame.reset(3, [0, 0, 0, 0]))
    }

    @Test func streamsTakeTurns() {
        let (connection, head) = (HTTP2Connection(keeping: []), HTTP2Fields([(":status", "200")]))
        (Self.opening + Self.request(1) + Self.request(3)).withUnsafeBytes(connection.receive)
        for stream in connection.openStreams {
            connection.write(Array(repeating: 0, count: 1 << 20), to: stream, head: head)
        }
        _ = connection.takeOutput(atMost: .max)
        #expect(connection.openStreams.allSatisfy { $0.framedBytes > 0 })
    }

    @Test func continuations() {
        expectGuard(few: 7, many: 10) { [Frame.headers(1, [0x83])] + $0.map { _ in Frame.continuation(1) } }
    }

    @Test func settings() {
        expectGuard(few: 32, many: 33) { [Frame.settings(0, $0.flatMap { _ in [0, 3, 0, 0, 0, 1] })] }
    }

    @Test func pings() { expectGuard(few: 90, many: 200) { [$0.flatMap { _ in Frame.ping(0, bytes("12345678")) }] } }

    @Test func aLongFieldIsNotKeptWhole() {
        // `:path` with a literal of 127 + 8 * 128 bytes.
        let head = Frame.headers(1, flags: 4, [0x04, 0x7F, 0x80, 8] + Array(repeating: UInt8(ascii: "a"), count: 1151))
        #expect(feed([Self.opening, head]).events == String(repeating: "a", count: HTTP2Connection.maximumFieldBytes))
    }

    @Test func streamsAndHeadersAreLimited() {
        let requests = (0...HTTP2Connection.maximumStreams).map { Self.request(2 * $0 + 1) }
        #expect(feed([Self.opening] + requests).events.count == HTTP2Connection.maximumStreams)
        #expect(
            feed([Self.opening, Frame.headers(1, flags: 4, Array(repeating: 0x84, count: 2000)), Self.request(3)]) == (
                "/", false
            ))
    }
}
