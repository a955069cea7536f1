import Bytes
public import DataFiles
public import HTTP
public import ReplicaTypes
public import StateMachine

/// `PUT /v1/heaps/HEAP`, as far as its head tells.
public struct UploadCall: Sendable {
    /// The size up to which a body is received whole, in bytes. A larger one comes in parts.
    static let wholeBytes = 64 << 10

    public let heap: [UInt8]
    /// A put without its chunks.
    public let operation: Operation
    public let key: IdempotencyKey?
    /// The digests that the client has sent.
    private let expected: [ContentDigest]
    private let maxSize: UInt64

    /// - Throws: 400, 413 or 415.
    public init(_ request: APIRequest) throws(APIError) {
        let headers = request.http.headers
        guard !headers.contains("content-range") else {
            throw .badRequest(
                "invalid_request",
                "partial writes are not supported: write the parts as heaps, and join them with compose")
        }
        guard headers.all("content-encoding").allSatisfy({ $0.lowercased() == "identity" }) else {
            throw APIError(
                .unsupportedMediaType, "unsupported_media_type",
                "contents are stored as sent: omit Content-Encoding, and give the format in Content-Type")
        }
        let type = Array(headers.firstBytes("content-type") ?? [])
        guard Manifest.isType(type) else {
            throw .badRequest(
                "invalid_request",
                "Content-Type must be at most \(Manifest.maximumTypeCount) printable ASCII characters")
        }
        let heap = try request.name()
        self.heap = heap
        operation = try request.underLease(
            .contents(.put(heap: heap, Manifest(type: type), try request.putCondition())))
        key = try request.idempotencyKey(path: ContentsWrites.path(of: heap), withBody: false)
        expected = try UploadCall.digests(in: headers)
        maxSize = request.maxHeapSize
        try checkSize(request.http.contentLength ?? 0)
    }

    /// - Throws: 413 if a heap may not have so many bytes.
    public func checkSize(_ bytes: UInt64) throws(APIError) {
        guard bytes > maxSize else { return }
        throw .tooLarge(
            code: "heap_too_large",
            "the contents have \(bytes) bytes or more; --max-heap-size allows \(maxSize). Nothing was changed",
            limit: maxSize, option: "--max-heap-size")
    }

    /// - Throws: 400 if the client has sent another digest.
    public func checkDigest(_ digest: @autoclosure () -> ContentDigest) throws(APIError) {
        guard let other = expected.first(where: { $0 != digest() }) else { return }
        throw .badRequest(
            "digest_mismatch",
            "the body has the SHA-256 \(digest()), but the header says \(other). Nothing was changed; send it again")
    }

    /// The response if the condition fails already, so that the body need not be sent. A repeated request has its first outcome instead.
    /// - Parameter answer: to a linearizable read of the heap.
    public func earlyRefusal(_ answer: Answer) -> HTTPResponse? {
        guard case .heap(.heap(let found)) = answer else { return answer.refusal }
        let current = found.contents?.revision
        guard key == nil, case .contents(.put(_, _, let condition, _)) = operation, !condition.holds(for: current)
        else { return nil }
        return APIError.heapCondition(current).response
    }

    public static func response(to answer: Answer) -> HTTPResponse { ContentsWrites.written(answer) }

    /// The members `sha-256=:BASE64:` (RFC 9530). Other algorithms alone are refused, since the client counts on a check.
    private static func digests(in headers: HTTPHeaders) throws(APIError) -> [ContentDigest] {
        let digests = try BodyDigests(in: headers, algorithms: [.sha256]).expected.compactMap {
            ContentDigest(bytes: $0.digest)
        }
        guard !digests.isEmpty || (headers.all("repr-digest") + headers.all("content-digest")).allSatisfy(\.isEmpty)
        else {
            throw .badRequest(
                "invalid_digest", "Repr-Digest must be sha-256=:BASE64:, with 32 bytes between the colons")
        }
        return digests
    }
}

/// The changes of a heap's contents that move no bytes.
enum ContentsWrites {
    static func delete(_ request: APIRequest) throws(APIError) -> APICall {
        let heap = try request.name()
        let operation = Operation.contents(.delete(heap: heap, try request.ifMatch()))
        return APICall(.write(operation, key: try request.idempotencyKey(path: path(of: heap))), written)
    }

    static func compose(_ request: APIRequest) throws(APIError) -> APICall {
        let (heap, parts) = (try request.name(), try request.readObject("invalid_parts", parts))
        let maxSize = request.maxHeapSize
        let operation = Operation.contents(
            .compose(heap: heap, parts: parts, try request.putCondition(), maxSize: maxSize))
        let key = try request.idempotencyKey(path: path(of: heap) + "/compose".utf8)
        return APICall(.write(operation, key: key)) { answer in
            switch answer {
            case .outcome(.contents(.partMissing(let place))) where place < parts.count:
                let part = Printable.text(String(decoding: parts[Int(place)], as: UTF8.self))
                return .error(
                    .notFound, code: "no_contents", message: "the part `\(part)` has no contents; nothing was changed")
            case .outcome(.contents(.tooLarge(let size, let chunks))):
                let limits = "\(maxSize) bytes (--max-heap-size) in \(Manifest.maximumChunks) chunks"
                return .error(
                    .contentTooLarge, code: "heap_too_large",
                    message: "the parts have \(size) bytes in \(chunks) chunks; a heap may have \(limits)",
                    fields: size > maxSize ? [.limit(maxSize, option: "--max-heap-size")] : [])
            default: return written(answer)
            }
        }
    }

    private static func parts(_ object: JSONObject) throws(ArgumentFailure) -> [[UInt8]] {
        if let other = object.members.first(where: { $0.key != "parts" }) {
            throw ArgumentFailure(other.key, "is unknown; the only field is `parts`")
        }
        let values = object["parts"]?.array ?? []
        let names = values.compactMap(\.string)
        guard (1...ContentsCommand.maximumParts).contains(values.count), names.count == values.count else {
            throw ArgumentFailure("parts", "must be an array of 1 to \(ContentsCommand.maximumParts) heap names")
        }
        return try names.map { (name) throws(ArgumentFailure) in try Arguments.checkedName(Array(name.utf8), "parts") }
    }

    fileprivate static func path(of heap: [UInt8]) -> [UInt8] {
        Array("/v1/heaps/\(RequestTarget.percentEncoded(heap))".utf8)
    }

    @Sendable fileprivate static func written(_ answer: Answer) -> HTTPResponse {
        switch answer {
        case .outcome(.contents(.written(let revision, let created, let size, let digest))):
            let body = [UInt8].object(reserving: 128) { json in
                json.pair("revision", revision)
                json.pair("size", size)
                json.pair("digest", optional: digest?.description)
            }
            return .json(created ? .created : .ok, body, headers: [.entityTag(revision)])
        case .outcome(.contents(.deleted(let revision, let existed))): return .deleted(revision, existed)
        case .outcome(.contents(.conditionFailed(let current))): return APIError.heapCondition(current).response
        default: return answer.refusal
        }
    }
}

extension APIError {
    /// - Parameter current: the revision of the contents; `nil` without any.
    static func heapCondition(_ current: UInt64?) -> APIError {
        APIError(
            .preconditionFailed, "precondition_failed",
            current.map { "the contents of the heap are at revision \($0)" } ?? "the heap has no contents",
            current.map { [.entityTag($0)] } ?? [])
    }
}
