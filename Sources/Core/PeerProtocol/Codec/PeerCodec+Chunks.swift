import Bytes
import DataFiles
import Raft

/// The bodies about the chunks of heaps:
///
///     0x0D Chunks      1 hold, digest (32), size (4), sweep (8), kind (1), bytes; or 2 fetch, digest (32); or 3 inventory
///                      kind: 0 new; 1 renewal; 2 a rewritten pack, from disk format 9 on
///     0x8D its answer  1 held; or 2 no room, reason (text); or 3 missing; or 4, bytes; or 5, applied index (8), missing bytes (8)
extension PeerCodec {
    private enum RequestTag: UInt8 {
        case hold = 1
        case fetch, inventory
    }

    private enum ResponseTag: UInt8 {
        case held = 1
        case noRoom, missing, bytes, inventory
    }

    static func append(_ request: ChunkRequest, to writer: inout ByteWriter) {
        switch request {
        case .hold(let hold):
            writer.append(RequestTag.hold.rawValue)
            hold.chunk.id.encode(into: &writer)
            writer.append(UInt32(hold.chunk.size))
            writer.append(hold.sweep)
            writer.append(UInt8(hold.isRewrite ? 2 : hold.isRenewal ? 1 : 0))
            writer.appendLengthPrefixed(hold.bytes)
        case .fetch(let id):
            writer.append(RequestTag.fetch.rawValue)
            id.encode(into: &writer)
        case .inventory: writer.append(RequestTag.inventory.rawValue)
        }
    }

    static func readChunkRequest(from reader: inout FieldReader) throws(Failure) -> ChunkRequest {
        let tag = try reader.byte("chunk request")
        switch RequestTag(rawValue: tag) {
        case .hold:
            let chunk = Chunk(
                id: try reader.value("chunk", ContentDigest.init(reading:)),
                size: Int(try reader.uint32("chunk's size")))
            let (sweep, kind) = (try reader.uint64("sweep"), try reader.byte("kind of hold"))
            guard kind <= 2 else { throw .malformed("kind of hold: \(kind) is unknown") }
            let bytes = try reader.bytes("chunk's bytes")
            guard Chunk.sizes.contains(chunk.size), bytes.isEmpty || bytes.count == chunk.size else {
                throw .malformed("chunk's size: \(chunk.size) is invalid for \(bytes.count) bytes")
            }
            guard sweep <= LogPosition.maximumIndex else { throw .malformed("sweep: no log has \(sweep)") }
            return .hold(Hold(chunk, sweep: sweep, isRenewal: kind == 1, isRewrite: kind == 2, bytes: bytes))
        case .fetch: return .fetch(try reader.value("chunk", ContentDigest.init(reading:)))
        case .inventory: return .inventory
        case nil: throw .malformed("chunk request: \(tag) is unknown")
        }
    }

    static func append(_ response: ChunkResponse, to writer: inout ByteWriter) {
        switch response {
        case .held: writer.append(ResponseTag.held.rawValue)
        case .noRoom(let reason):
            writer.append(ResponseTag.noRoom.rawValue)
            writer.append(reason: reason)
        case .missing: writer.append(ResponseTag.missing.rawValue)
        case .bytes(let bytes):
            writer.append(ResponseTag.bytes.rawValue)
            writer.appendLengthPrefixed(bytes)
        case .inventory(let applied, let missingBytes):
            writer.append(ResponseTag.inventory.rawValue)
            writer.append(applied)
            writer.append(missingBytes)
        }
    }

    static func readChunkResponse(from reader: inout FieldReader) throws(Failure) -> ChunkResponse {
        let tag = try reader.byte("chunk result")
        switch ResponseTag(rawValue: tag) {
        case .held: return .held
        case .noRoom: return .noRoom(reason: try reader.text("reason", maximum: maximumReasonSize))
        case .missing: return .missing
        case .bytes: return .bytes(try reader.bytes("chunk's bytes"))
        case .inventory:
            return .inventory(applied: try reader.uint64("applied index"), missingBytes: try reader.uint64("missing"))
        case nil: throw .malformed("chunk result: \(tag) is unknown")
        }
    }
}
