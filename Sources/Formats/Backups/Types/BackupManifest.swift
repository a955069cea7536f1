import Bytes
public import DataFiles
import TLS

/// The summary of a finished backup, which is written last: one line of JSON, then a line with its SHA-256.
public struct BackupManifest: Sendable, Equatable {
    private static let format: UInt64 = 1

    public let id: BackupID
    public let keyCount: UInt64
    public let heapCount: UInt64
    /// In bytes. The contents count each chunk once.
    public let snapshotSize: UInt64
    public let contentsSize: UInt64
    /// SHA-256, in hexadecimal.
    let snapshotDigest: String
    /// `nil` in a manifest of release 0.5.
    public let sessionCount: UInt64?
    public let members: [String]
    /// Increases when a cluster's revision goes back, as after a rollback of its disks.
    let timeline: UInt64
    /// The chunks that no member could supply.
    public let missingChunks: Set<Chunk.ID>
    /// The chain of continuous backup that continues from it.
    public let chain: UInt64?
    /// `nil` before release 0.8.
    let origin: BackupOrigin?

    public var size: UInt64 { snapshotSize + contentsSize }

    var encoded: [UInt8] {
        var object = JSONObject()
        object["format"] = JSONValue(BackupManifest.format)
        object["id"] = .string(id.description)
        object["keys"] = JSONValue(keyCount)
        object["heaps"] = JSONValue(heapCount)
        object["snapshot_size"] = JSONValue(snapshotSize)
        object["contents_size"] = JSONValue(contentsSize)
        object["snapshot_sha256"] = .string(snapshotDigest)
        object["conversations"] = sessionCount.map { JSONValue($0) }
        object["members"] = .array(members.map { .string($0) })
        object["timeline"] = JSONValue(timeline)
        object["missing_chunks"] = .array(missingChunks.map(\.description).sorted().map { .string($0) })
        object["chain"] = chain.map { JSONValue($0) }
        object["origin"] = origin?.document
        return BackupManifest.withDigest(JSONValue.object(object).encoded)
    }

    /// - Returns: `nil` if the manifest is corrupt, or that of another backup.
    /// - Throws: if it is intact but of another format.
    static func decode(_ bytes: [UInt8], of id: BackupID) throws -> BackupManifest? {
        let line: [UInt8] = Array(bytes.prefix { $0 != UInt8(ascii: "\n") })
        // discarded: the caller reports the manifest as corrupt
        guard withDigest(line) == bytes, let object = (try? JSONParser.parse(line))?.object else { return nil }
        guard object["format"]?.uint64 == format else { throw BackupFailure.newerFormat }
        guard object["id"]?.string == id.description, let keys = object["keys"]?.uint64,
            let heaps = object["heaps"]?.uint64,
            let snapshotSize = object["snapshot_size"]?.uint64, let contentsSize = object["contents_size"]?.uint64,
            let digest = object["snapshot_sha256"]?.string
        else { return nil }
        func texts(_ name: String) -> [String] { object[name]?.array?.compactMap(\.string) ?? [] }
        return BackupManifest(
            id: id, keyCount: keys, heapCount: heaps, snapshotSize: snapshotSize, contentsSize: contentsSize,
            snapshotDigest: digest, sessionCount: object["conversations"]?.uint64, members: texts("members"),
            timeline: object["timeline"]?.uint64 ?? 0,
            missingChunks: Set(texts("missing_chunks").compactMap { Chunk.ID(hex: $0) }),
            chain: object["chain"]?.uint64,
            origin: object["origin"]?.object.map(BackupOrigin.init)
        )
    }

    private static func withDigest(_ line: [UInt8]) -> [UInt8] {
        line + Array("\n\(Hex.encode(SHA256.digest(line)))\n".utf8)
    }
}
