import ArgumentParser
import Bytes
import Console
import HTTP
import TLS

/// `raftctl heap get`: reads the contents of a heap, a range at a time, so that any node can go on for another.
struct HeapGetCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Downloads the contents of a heap, and verifies their digest.",
        discussion: "Exit status 2 if the heap has no contents, 3 if it is overwritten during the download.")

    private static let rangeBytes = 4 << 20

    @Argument(help: "The heap.")
    var heap: String

    @Argument(help: "The output file, which must not exist; `-` for standard output.")
    var file = "-"

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        guard file != "-" else { return try read(client) { Console.write($0) } }
        let output = try NewFile(file)
        do {
            try read(client, output.append)
            try output.finish()
        } catch {
            output.discard()
            throw error
        }
        reportDone("\(heap) saved to \(file)")
    }

    private func read(_ client: ClusterClient, _ take: ([UInt8]) throws -> Void) throws {
        let target = APIPath.heap(heap) + (stale ? "?consistency=stale" : "")
        let hasher = SHA256.Hasher()
        var (offset, size): (Int, Int) = (0, .max)
        var first: HTTPHeaders?
        while offset < size {
            var headers = [HTTPHeader("Range", "bytes=\(offset)-\(offset + Self.rangeBytes - 1)")]
            if let tag = first?.first("etag") { headers.append(HTTPHeader("If-Match", tag)) }
            let response = try client.send(HTTPClientRequest(.get, target, headers: headers), effect: .none)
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
}
