import Bytes
import HTTP
import StateMachine
import TLS

/// Imports one heap: its contents, and then its tags. A repeated import adds what an interrupted one has left out.
final class HeapImport: PartsImport {
    private static let rangeBytes: UInt64 = 4 << 20

    let line: Int
    let noun: String = "heap"
    var name: [UInt8] { record.name }
    private let record: HeapRecord
    private let id: String
    /// `nil` if it has only tags.
    private let upload: (any FileUpload)?
    private let overwrites: Bool
    private let cluster: any Cluster
    private let hasher: SHA256.Hasher = SHA256.Hasher()
    private var size: UInt64 = 0

    /// - Parameter id: the idempotency key of its upload.
    init(
        _ record: HeapRecord, line: Int, id: String, overwrites: Bool, through upload: (any FileUpload)?,
        to cluster: any Cluster
    ) {
        self.record = record
        self.line = line
        self.id = id
        self.overwrites = overwrites
        self.upload = upload
        self.cluster = cluster
    }

    func add(_ part: [UInt8]) throws {
        try upload?.append(part)
        hasher.add(part)
        size += UInt64(part.count)
    }

    func finish() throws -> Import.Outcome {
        let digest: String = hasher.digestHeader()
        let old: FoundHeap = try FoundHeap(name, in: cluster)
        let needsContents: Bool = try record.hasContents && !hasSameContents(old, digest: digest)
        let needsTags: Bool = old.record.tags != record.tags
        guard needsContents || needsTags else { return .unchanged }
        let replaces: Bool = needsContents && old.record.hasContents || needsTags && !old.record.tags.isEmpty
        guard overwrites || !replaces else { return .differs }
        if needsContents, let upload {
            let headers: [HTTPHeader] = [
                old.contents?.first("etag").map { HTTPHeader("If-Match", $0) } ?? HTTPHeader("If-None-Match", "*"),
                HTTPHeader("Idempotency-Key", id), HTTPHeader("Repr-Digest", digest),
                HTTPHeader("Content-Type", String(decoding: record.mediaType ?? [], as: UTF8.self)),
            ]
            if let end = try obstacle(in: upload.send(HTTPClientRequest(.put, record.path, headers: headers))) {
                return end
            }
        }
        guard needsTags else { return .imported }
        let json: HTTPHeader = HTTPHeader("Content-Type", "application/json")
        let request = HTTPClientRequest(.put, "\(record.path)/tags", headers: [json], body: record.tagsText)
        return try obstacle(in: cluster.send(request)) ?? .imported
    }

    private func hasSameContents(_ old: FoundHeap, digest: String) throws -> Bool {
        guard let contents = old.contents, old.record.mediaType == record.mediaType else { return false }
        if let stored = contents.first("repr-digest") { return stored == digest }
        // The cluster knows no digest of composed contents.
        let hasher: SHA256.Hasher = SHA256.Hasher()
        let version: HTTPHeader = HTTPHeader("If-Match", contents.first("etag") ?? "*")
        for start in stride(from: 0, through: size, by: Int(Self.rangeBytes)) {
            let range: HTTPHeader = HTTPHeader("Range", "bytes=\(start)-\(start + Self.rangeBytes - 1)")
            let response = try cluster.send(HTTPClientRequest(.get, record.path, headers: [range, version]))
            if response.status == .rangeNotSatisfiable { break }
            guard response.status == .partialContent else { return false }
            hasher.add(response.body)
        }
        return hasher.digestHeader() == digest
    }

    /// - Returns: `nil` if the write has succeeded.
    private func obstacle(in response: HTTPClientResponse) throws -> Import.Outcome? {
        if response.status.hundreds == 2 { return nil }
        if response.status == .preconditionFailed { return .differs }
        guard response.rejectsItem else { throw response.failure }
        return .rejected(response.failure.at(line: line))
    }
}
