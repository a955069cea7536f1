import Bytes
public import DataFiles
import TLS

/// One stored copy of a chunk, named `DIGEST-WRITER`.
public struct ChunkObject: Sendable, Hashable {
    public let chunk: Chunk
    /// The nonce of the backup that uploaded it. A chunk that is uploaded again therefore gets a new name.
    let writer: UInt64

    public var name: String { "\(chunk.id)-\(Hex.encode(writer))" }
}

extension ChunkObject {
    /// The chunk objects of a listing. Files with other names are not the repository's, and are left alone.
    static func all(in listing: Listing) -> Set<ChunkObject> {
        var objects: Set<ChunkObject> = []
        for (name, size) in listing where name.utf8.count == 81 {
            guard let id = Chunk.ID(hex: String(name.prefix(64))), let writer = UInt64(name.suffix(16), radix: 16)
            else {
                continue
            }
            let object = ChunkObject(chunk: Chunk(id: id, size: Int(clamping: size)), writer: writer)
            if object.name == name { objects.insert(object) }
        }
        return objects
    }
}

extension Chunk {
    /// True if these are the chunk's bytes.
    public func matches(_ bytes: [UInt8]) -> Bool { bytes.count == size && SHA256.digest(bytes) == id.bytes }
}

/// The chunk objects that a backup needs: `RAFTDIX1`, then digest, writer (u64) and size (varint) of each, then the
/// SHA-256 of all that.
enum BackupIndex {
    private static let magic: [UInt8] = Array("RAFTDIX1".utf8)

    static func encode(_ objects: [ChunkObject]) -> [UInt8] {
        var writer = ByteWriter()
        writer.append(bytes: magic)
        for object in objects {
            object.chunk.id.encode(into: &writer)
            writer.append(object.writer)
            writer.appendVarint(UInt64(object.chunk.size))
        }
        return writer.bytes + SHA256.digest(writer.bytes)
    }

    /// True if the bytes begin like an index of any version.
    static func isIndex(_ bytes: [UInt8]) -> Bool { bytes.starts(with: magic.dropLast()) }

    /// - Returns: `nil` if the index is corrupt or partly written.
    /// - Throws: if it is intact but of another format.
    static func decode(_ bytes: [UInt8]) throws -> [ChunkObject]? {
        let body: ArraySlice<UInt8> = bytes.dropLast(SHA256.length)
        guard !body.isEmpty, SHA256.digest(body) == Array(bytes.suffix(SHA256.length)) else { return nil }
        guard body.starts(with: magic) else { throw BackupFailure.newerFormat }
        var reader = ByteReader(body.dropFirst(magic.count))
        var objects: [ChunkObject] = []
        do {
            while !reader.isAtEnd {
                let (id, writer) = (try Chunk.ID(reading: &reader), try reader.readUInt64())
                objects.append(
                    ChunkObject(chunk: Chunk(id: id, size: Int(clamping: try reader.readVarint())), writer: writer))
            }
        } catch {
            return nil
        }
        return objects
    }
}

extension BackupFailure {
    static var newerFormat: BackupFailure {
        BackupFailure("the repository was written by a newer raftctl: upgrade this one")
    }
}
