import Bytes
public import HTTP
import TLS

/// Temporary storage for the contents of one file or heap, which may exceed the memory.
public protocol FileUpload: AnyObject {
    func append(_ bytes: [UInt8]) throws
    /// Sends the contents as the request's body, with retries.
    func send(_ request: HTTPClientRequest) throws -> HTTPClientResponse
}

/// The import of a file or heap, whose contents come in parts.
protocol PartsImport: AnyObject {
    var line: Int { get }
    /// For messages.
    var noun: String { get }
    var name: [UInt8] { get }

    func add(_ part: [UInt8]) throws
    /// - Throws: if the whole import must stop.
    func finish() throws -> Import.Outcome
}

/// Imports one file as the Python client stores it: the heap first, and then the key (docs/internals/clients.md#files).
final class FileImport: PartsImport {
    /// The time for which a sweep spares the heap, as in the client.
    private static let fence: (seconds: Int, bytesPerSecond: Int, maximumSeconds: Int) = (600, 10_000, 86_400)

    let line: Int
    let noun: String = "file"
    var name: [UInt8] { file.record.key }
    private let file: StoredFile
    private let overwrites: Bool
    private let upload: any FileUpload
    private let cluster: any Cluster
    private let hasher: SHA256.Hasher = SHA256.Hasher()
    private var size: Int = 0

    init(_ file: StoredFile, line: Int, overwrites: Bool, through upload: any FileUpload, to cluster: any Cluster) {
        self.overwrites = overwrites
        self.file = file
        self.line = line
        self.upload = upload
        self.cluster = cluster
    }

    func add(_ part: [UInt8]) throws {
        try upload.append(part)
        hasher.add(part)
        size += part.count
    }

    func finish() throws -> Import.Outcome {
        let digest = hasher.digestHeader()
        let old = try readKey()
        if let old, old.value == file.record.value {
            let heap = try cluster.send(file.firstByteRequest)
            switch heap.status {
            case .notFound: break
            case .partialContent where heap.headers.first("repr-digest") == digest: return .unchanged
            case .rangeNotSatisfiable where size == 0: return .unchanged
            case .partialContent, .rangeNotSatisfiable: guard overwrites else { return .differs }
            default: throw heap.failure
            }
        } else if old != nil, !overwrites {
            return .differs
        }
        let response = try open() ?? upload.send(.init(.put, file.heapPath, headers: [.init("Repr-Digest", digest)]))
        let outcome = try response.status.hundreds == 2 ? commit(replacing: old) : rejection(response)
        if case .imported = outcome { return outcome }
        // The marker stays, so the next upload or sweep of a client frees the heap.
        if let fenceKey { try delete(Self.path(of: fenceKey)) }
        return outcome
    }

    private typealias Version = (value: [UInt8], revision: UInt64)

    private var fenceKey: String? { file.marker.map { "\($0)/open" } }

    private static func path(of key: String) -> String { "/v1/kv/\(Array(key.utf8).percentEncoded)" }

    private func readKey() throws -> Version? {
        let response = try cluster.send(HTTPClientRequest(.get, "/v1/kv/\(file.record.key.percentEncoded)"))
        guard response.status != .notFound else { return nil }
        let revision = response.headers.first("etag").flatMap { UInt64($0.dropFirst().dropLast()) }
        guard response.status == .ok, let revision else { throw response.failure }
        return (response.body, revision)
    }

    /// Protects the heap from sweeps, and has it freed if this process dies.
    /// - Returns: the response if that fails.
    private func open() throws -> HTTPClientResponse? {
        guard let marker = file.marker, let fenceKey else { return nil }
        let ttl = min(Self.fence.seconds + size / Self.fence.bytesPerSecond, Self.fence.maximumSeconds)
        for target in ["\(Self.path(of: fenceKey))?ttl=\(ttl)", Self.path(of: marker)] {
            let response = try cluster.send(HTTPClientRequest(.put, target))
            guard response.status.hundreds == 2 else { return response }
        }
        return nil
    }

    private func commit(replacing old: Version?) throws -> Import.Outcome {
        let key = JSONValue.string(String(decoding: file.record.key, as: UTF8.self))
        let replaced = old.flatMap { StoredFile(KeyRecord(key: file.record.key, value: $0.value)) }
        let garbage = replaced?.heap == file.heap ? nil : replaced
        var conditions: [JSONValue] = [["key": key, "exists": .bool(false)]]
        if let old { conditions = [["key": key, "revision": JSONValue(old.revision)]] }
        var operations: [JSONValue] = [
            ["put": ["key": key, "value_base64": .string(Base64.encode(file.record.value))]]
        ]
        if let marker = file.marker, let fenceKey {
            conditions.append(["key": .string(fenceKey), "exists": .bool(true)])
            for name in [fenceKey, marker] { operations.append(["delete": ["key": .string(name)]]) }
        }
        if let marker = garbage?.marker { operations.append(["put": ["key": .string(marker), "value": ""]]) }
        let transaction: JSONValue = ["compare": .array(conditions), "then": .array(operations)]
        let response = try cluster.send(.post("/v1/txn", transaction.encoded))
        guard response.status == .ok else { return try rejection(response) }
        if response.object["succeeded"]?.bool != true {
            // The conditions also fail if this was a retry, whose first attempt has succeeded.
            let current = try readKey()
            guard current?.revision != old?.revision else {
                let reason = "its upload has expired, or its user was deleted meanwhile"
                return .rejected(ExportFailure(reason).at(line: line))
            }
            guard current?.value == file.record.value else { return .differs }
        }
        if let garbage { try delete(garbage.heapPath) }
        if let marker = garbage?.marker { try delete(Self.path(of: marker)) }
        return .imported
    }

    private func rejection(_ response: HTTPClientResponse) throws -> Import.Outcome {
        guard response.rejectsItem else { throw response.failure }
        return .rejected(response.failure.at(line: line))
    }

    private func delete(_ path: String) throws {
        let response = try cluster.send(HTTPClientRequest(.delete, path))
        guard response.status.hundreds == 2 || response.status == .notFound else { throw response.failure }
    }
}

extension SHA256.Hasher {
    /// Finishes the hash, and returns it as the value of `Repr-Digest`.
    func digestHeader() -> String { "sha-256=:\(Base64.encode(finish())):" }
}
