import Etcd
import HTTP
import HTTP2

/// The promises of etcd's messages, and of HTTP/2 beneath them.
enum EtcdPromises {
    /// What is read in either form is the same after a way through the log's.
    static func checkMessages(_ bytes: [UInt8]) throws {
        for encoding in [Encoding.protobuf, .json] {
            try check(RequestOp.self, bytes, encoding)
            try check(WatchRequest.self, bytes, encoding)
        }
    }

    private static func check<Request: Message>(_: Request.Type, _ bytes: [UInt8], _ encoding: Encoding) throws {
        // discarded: a refusal keeps the promise
        guard let request: Request = try? encoding.decode(bytes[...]) else { return }
        let again: Request = try Encoding.protobuf.decode(Encoding.protobuf.encode(request)[...])
        try promise(again == request, "what was written is read as something else")
    }

    /// The translation of a stream for the parser of HTTP/1.1 adds no header field but the one for its framing.
    private static func checkTranslation(_ bytes: [UInt8]) throws {
        let connection = HTTP2Connection(keeping: []) { _ in false }
        bytes.withUnsafeBytes(connection.receive)
        for case .request(let stream) in connection.takeEvents() {
            let fields = stream.takeHead()
            var reader = MultiplexedRequestReader(limits: HTTPLimits(), policy: nil)
            let event: MultiplexedRequestReader.Event?
            do {
                try reader.begin(fields, hasBody: stream.hasBody)
                try reader.receiveEnd()
                event = try reader.next()
            } catch {
                continue
            }
            guard case .request(let request) = event else { continue }
            // `:method`, `:scheme` and `:path` become no fields.
            try promise(request.headers.count <= fields.count - 2, "a field has become several")
        }
    }

    /// A server that echoes each body keeps count of what waits in its streams.
    static func checkConnection(_ bytes: [UInt8]) throws {
        try checkTranslation(bytes)
        let (connection, head) = (HTTP2Connection(keeping: [Array(":path".utf8)]), HTTP2Fields([(":status", "200")]))
        for start in stride(from: 0, to: bytes.count, by: 23) {
            bytes[start...].prefix(23).withUnsafeBytes(connection.receive)
            for event in connection.takeEvents() {
                if case .data(let stream, let data) = event { connection.write(Array(data), to: stream, head: head) }
                if case .end(let stream) = event { connection.finish(stream, head) }
            }
            try promise(connection.takeOutput(atMost: .max).count <= 256 + 8 * bytes.count, "few bytes lead to many")
            try promise(
                (0...connection.openStreams.count).contains(connection.finishingStreams), "streams are miscounted")
            let waiting = connection.openStreams.reduce(0) { $0 + $1.pendingBytes }
            try promise(
                connection.pendingBytes == waiting, "\(connection.pendingBytes) bytes are counted, and \(waiting) wait")
        }
    }
}
