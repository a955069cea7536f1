import Bytes
import DataFiles
public import HTTP
public import ReplicaTypes
public import StateMachine

/// `GET` and `HEAD /v1/heaps/HEAP`: a question for the manifest, and what follows from its answer.
public struct DownloadCall {
    /// A response whose body is still to be read from the chunks.
    public struct Plan {
        public let head: HTTPResponse
        /// The length of the body, in bytes.
        public let length: Int
        /// None for `HEAD`.
        public let extents: [Manifest.Extent]
    }

    /// A heap may be a web page of anybody who may write. It must not run in the origin of `/ui`.
    private static let headers = [
        HTTPHeader("Accept-Ranges", "bytes"), HTTPHeader("Cache-Control", "no-cache"),
        HTTPHeader("X-Content-Type-Options", "nosniff"), HTTPHeader("Content-Security-Policy", "sandbox"),
    ]

    public let question: ClientRequest.Body
    private let name: [UInt8]
    private let request: HTTPRequest
    private let condition: Condition
    private let known: EntityTags?

    public init(_ request: APIRequest) throws(APIError) {
        self.request = request.http
        name = try request.name()
        question = .read(.withRevision(.heap(.heap(name))), try request.consistency())
        condition = try request.ifMatch()
        known = try EntityTags(request.http.headers.allBytes("if-none-match"), header: "If-None-Match")
    }

    /// Judges conditions and range in the order of RFC 9110, section 13.2.2.
    /// - Throws: any response without contents, 304 among them.
    public func plan(_ answer: Answer) throws(APIError) -> Plan {
        guard case .withRevision(.heap(.heap(let heap)), let revision) = answer else { throw APIError(answer) }
        guard let stored = heap.contents else {
            let headers = [Absence(.heap, name).header, .storeRevision(revision)]
            throw heap.tags.isEmpty
                ? APIError(.notFound, "not_found", "the heap does not exist", headers)
                : APIError(.notFound, "no_contents", "the heap has tags, but no contents", headers)
        }
        let (manifest, tag) = (stored.manifest, HTTPHeader.entityTag(stored.revision))
        guard condition.holds(for: stored.revision) else { throw .heapCondition(stored.revision) }
        if known?.matchesWeakly(stored.revision) == true { throw APIError(HTTPResponse(.notModified, headers: [tag])) }
        var head = HTTPResponse(
            .ok, contentType: manifest.mediaType, headers: [tag, .storeRevision(revision)] + DownloadCall.headers)
        if let digest = manifest.digest {
            head.headers.append(HTTPHeader("Repr-Digest", "sha-256=:\(Base64.encode(digest.bytes)):"))
        }
        var range = 0..<manifest.size
        let takesRange = request.method == .get && request.headers.first("if-range") ?? tag.value == tag.value
        switch ByteRange(takesRange ? request.headers.first("range") : nil, of: manifest.size) {
        case .whole: break
        case .part(let part):
            (range, head.status) = (part, .partialContent)
            head.headers.append(
                HTTPHeader("Content-Range", "bytes \(part.lowerBound)-\(part.upperBound - 1)/\(manifest.size)"))
        case .unsatisfiable:
            throw APIError(
                .rangeNotSatisfiable, "invalid_range", "the heap has \(manifest.size) bytes, and none in that range",
                [tag, HTTPHeader("Content-Range", "bytes */\(manifest.size)")])
        }
        return Plan(
            head: head, length: range.count, extents: request.method == .head ? [] : manifest.extents(of: range))
    }
}

/// `GET /v1/chunks/DIGEST`, for backups.
enum ChunkReads {
    static func get(_ request: APIRequest) throws(APIError) -> APICall {
        let name = try request.name()
        guard let id = Chunk.ID(hex: String(decoding: name, as: UTF8.self)) else {
            throw .badRequest("invalid_name", "a chunk ID must be 64 hexadecimal digits")
        }
        return APICall(.contents(.read(id))) { answer in
            if case .failed(.chunkMissing) = answer {
                return Absence(.chunk, name).response("no reachable member has this chunk")
            }
            guard case .bytes(let bytes) = answer else { return answer.refusal }
            return HTTPResponse(.ok, contentType: "application/octet-stream", body: bytes)
        }
    }
}
