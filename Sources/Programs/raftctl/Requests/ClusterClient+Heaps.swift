import Bytes
import HTTP
import Reactor
import TLS
import Transport

extension ClusterClient {
    private static let rangeBytes: Int = 4 << 20
    /// The time without progress after which a node counts as failed. It gives up on the others earlier.
    private static let uploadSilenceMilliseconds: UInt64 = 45_000

    /// Reads a heap range by range, so that another node can continue, and verifies its digest.
    func download(_ heap: String, isStale: Bool = false, _ take: ([UInt8]) throws -> Void) throws {
        let target = APIPath.heap(heap) + (isStale ? "?consistency=stale" : "")
        let hasher = SHA256.Hasher()
        var (offset, size): (Int, Int) = (0, .max)
        var first: HTTPHeaders?
        while offset < size {
            var headers = [HTTPHeader("Range", "bytes=\(offset)-\(offset + Self.rangeBytes - 1)")]
            if let tag = first?.first("etag") { headers.append(HTTPHeader("If-Match", tag)) }
            let response = try send(HTTPClientRequest(.get, target, headers: headers), effect: .none)
            switch response.status {
            case .partialContent where !response.body.isEmpty: break
            case .rangeNotSatisfiable where offset == 0: return
            case .notFound where try response.confirms(Absence(.heap, Array(heap.utf8))):
                throw ToolFailure("\(heap) has no contents", ToolExit.keyAbsent)
            case .preconditionFailed:
                throw ToolFailure("\(heap) changed during the download: retry", ToolExit.compareFailed)
            default: throw ServerError(response).failure
            }
            first = first ?? response.headers
            size = response.headers.first("content-range")?.split(separator: "/").last.flatMap { Int($0) } ?? .max
            offset += response.body.count
            hasher.add(response.body)
            try take(response.body)
        }
        if let digest = first?.first("repr-digest"), digest != "sha-256=:\(Base64.encode(hasher.finish())):" {
            throw ToolFailure("the download of \(heap) does not match its digest: it was corrupted in transit. Retry")
        }
    }

    /// Tries one node after the other, for `--timeout` after all have failed once.
    func upload(_ head: HTTPClientRequest, from source: UploadSource) throws(ToolFailure) -> HTTPClientResponse {
        var request = head
        request.framing = source.size.map(HTTPClientRequest.Framing.parts) ?? .chunked
        defer { StandardIO.endProgress() }
        var attempts = Attempts(effect: .once, access: nodes.access)
        var deadline = UInt64.max
        repeat {
            let addresses = try findClientAddresses()
            for address in addresses where !attempts.isDenied(by: address) {
                guard source.rewind() else { throw attempts.failure(endpoints) }
                let result = upload(request, source, to: address)
                if let failure = source.failure { throw attempts.failure(because: failure) }
                if let response = try attempts.judge(result, of: address) { return response }
            }
            if !addresses.isEmpty, addresses.allSatisfy({ attempts.isDenied(by: $0) }) { break }
            deadline = min(deadline, nodes.loop.nowNanoseconds + timeoutMilliseconds * 1_000_000)
            forgetClientAddresses()
            nodes.pause(milliseconds: 100)
        } while nodes.loop.nowNanoseconds < deadline
        throw attempts.failure(endpoints)
    }

    private func upload(
        _ request: HTTPClientRequest, _ source: UploadSource, to address: Endpoint
    ) -> Result<HTTPClientResponse, HTTPClientError> {
        let connection = nodes.client(at: address)
        defer { connection.close() }
        var result: Result<HTTPClientResponse, HTTPClientError>?
        connection.upload(request, silenceMilliseconds: Self.uploadSilenceMilliseconds, from: source.next) {
            [nodes] response in
            result = response
            nodes.loop.stop()
        }
        nodes.loop.run()
        return result ?? .failure(.lost("it was interrupted"))
    }
}
