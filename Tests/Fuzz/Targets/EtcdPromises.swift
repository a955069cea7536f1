import Etcd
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

    /// A server that echoes each body keeps count of what waits in its streams.
    static func checkConnection(_ bytes: [UInt8]) throws {
        let (connection, head) = (HTTP2Connection(keeping: [Array(":path".utf8)]), HTTP2Fields([(":status", "200")]))
        for start in stride(from: 0, to: bytes.count, by: 23) {
            bytes[start...].prefix(23).withUnsafeBytes(connection.receive)
            for event in connection.takeEvents() {
                if case .data(let stream, let data) = event { connection.write(data, to: stream, head: head) }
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
