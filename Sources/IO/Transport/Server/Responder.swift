import Bytes
import HTTP
import Reactor

/// The target of a `ResponseHandle` and a `ResponseStream`: a connection of HTTP/1, or a stream of HTTP/2. Those two types
/// describe the operations.
protocol Responder: AnyObject {
    typealias RequestID = ServerConnection.RequestID

    var server: HTTPServer { get }
    var client: HTTPClientIdentity { get }
    var tag: AnyHashable? { get set }
    var isConnected: Bool { get }
    var hasClientEnded: Bool { get }
    var pendingBytes: Int { get }

    func readPart(of id: RequestID, count: Int, _ take: @escaping ([UInt8], Bool) -> Void)
    func setInputEndHook(_ id: RequestID, _ hook: @escaping () -> Void)
    func setCloseHook(_ id: RequestID, _ hook: @escaping () -> Void)
    func reserve(
        _ byteCount: Int, isEstimate: Bool, isStreamed: Bool, for id: RequestID,
        then granted: @escaping (ResponseBudget.Permit) -> Void)
    func deliver(_ response: HTTPResponse, to id: RequestID, holding permit: ResponseBudget.Permit?)

    func startStream(
        _ id: RequestID, _ head: HTTPResponse, length: Int?, isLive: Bool,
        _ onEvent: @escaping (ResponseStream.Event) -> Void
    ) -> ResponseStream
    func isOpen(_ id: RequestID) -> Bool
    func isWritable(_ id: RequestID) -> Bool
    func write(_ id: RequestID, _ bytes: [UInt8])
    func write(_ id: RequestID, pieces: [[UInt8]], holding permit: ResponseBudget.Permit?)
    func endStream(_ id: RequestID, isComplete: Bool)
    func abortStream(_ id: RequestID)
}

// A large response waits for capacity in the server's budget, and is encoded on a worker.
extension Responder {
    func respond(_ id: RequestID, _ response: HTTPResponse) {
        let byteCount: Int = response.bodyByteCount
        guard byteCount > ResponseHandle.largeBytes else { return deliver(response, to: id, holding: nil) }
        guard !response.isLate else { return respond(id, byteCount: byteCount) { response } }
        reserve(byteCount, isEstimate: false, isStreamed: false, for: id) { [self] permit in
            server.loop.deferLong(isUrgent: server.options.isUrgent) { [self] in
                deliver(response, to: id, holding: permit)
            }
        }
    }

    /// - Parameter byteCount: an estimate.
    func respond(_ id: RequestID, byteCount: Int, _ make: @escaping @Sendable () -> HTTPResponse) {
        reserve(byteCount, isEstimate: true, isStreamed: false, for: id) { [self] permit in
            server.workers.run(.short, while: { [self] in isConnected }) {
                make().inPieces()
            } then: { [self] response in
                permit.settle(byteCount: response.bodyByteCount)
                deliver(response, to: id, holding: permit)
            }
        }
    }

    /// The same for a part of a stream.
    func write(
        _ id: RequestID, byteCount: Int, _ make: @escaping @Sendable () -> [UInt8], then written: @escaping () -> Void
    ) {
        reserve(byteCount, isEstimate: true, isStreamed: true, for: id) { [self] permit in
            server.workers.run(.short, while: { [self] in isOpen(id) }) {
                [[UInt8]](cutting: make())
            } then: { [self] pieces in
                permit.settle(byteCount: pieces.byteCount)
                write(id, pieces: pieces, holding: permit)
                written()
            }
        }
    }
}
