import Bytes
import Raft

// A snapshot as bytes. Integers are little-endian; a count, a length, a revision and a number is a varint.
//
//     magic        8   RAFTDSNP
//     version      4   4, or the disk format from 8 on
//     frames
//
//     frame
//       length     4   of what follows the checksum
//       checksum   4   CRC-32C of the length and of what follows
//       kind       1
//       items          until the end of the frame
//
// One head, any number of frames of each part of the state, in the order of the parts, and one end. A frame is closed by the first item that
// makes it a MiB.
//
//      1 head      see StateMachine+Head.swift
//      2…          the parts: see `StateMachine.Part`, and for their items the file of each
//      8 end       bytes before this frame 8, CRC-32C of them 4, hash of the state 16
enum SnapshotFormat {
    static let magic = Array("RAFTDSNP".utf8)
    /// Versions 1 to 3 were never released; no number is used twice.
    static let version: UInt32 = 4
    /// Magic and version.
    static let prologueSize = 12
    /// Length and checksum.
    static let frameHeaderSize = 8
    /// A frame of so many bytes takes no more items.
    static let frameSize = 1 << 20

    /// The kinds of frames that are of no part.
    static let head: UInt8 = 1
    static let end: UInt8 = 8

    /// The layout is always the same. With a later number, an older raftctl asks for an upgrade instead of reporting
    /// corruption.
    static func version(for format: DiskFormat) -> UInt32 {
        format >= .v8 ? UInt32(format.rawValue) : version
    }

    static func checkPrologue(_ bytes: ArraySlice<UInt8>) throws(SnapshotFailure) {
        guard bytes.starts(with: magic) else {
            throw SnapshotFailure(offset: 0, reason: "this is not a raftd snapshot")
        }
        let found = bytes.suffix(4).reversed().reduce(0 as UInt32) { $0 << 8 | UInt32($1) }
        guard DiskFormat.allCases.contains(where: { version(for: $0) == found }) else {
            throw SnapshotFailure(
                offset: UInt64(magic.count), reason: "unknown format version \(found): upgrade this binary")
        }
    }

    /// The size of the frame at the start of `bytes`, with its header; `nil` if the header is incomplete.
    static func frameSize(at bytes: ArraySlice<UInt8>) -> Int? {
        guard bytes.count >= frameHeaderSize else { return nil }
        return frameHeaderSize + bytes.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    /// Verifies a frame.
    /// - Returns: a reader of its kind and items.
    static func open(_ frame: ArraySlice<UInt8>) throws(ByteReader.Failure) -> ByteReader {
        var header = ByteReader(frame)
        let length = try header.readUInt32()
        let content = frame.dropFirst(frameHeaderSize)
        guard try header.readUInt32() == checksum(length: length, content: content) else {
            throw .malformed("checksum mismatch: \(length) bytes are corrupt")
        }
        return ByteReader(content)
    }

    /// The checksum in the header of a frame.
    static func checksum(length: UInt32, content: ArraySlice<UInt8>) -> UInt32 {
        var crc = CRC32C()
        crc.update((0..<4).map { UInt8(truncatingIfNeeded: length >> (8 * $0)) })
        crc.update(content)
        return crc.value
    }
}

/// The place in a part of the state up to which a snapshot has been written.
struct SnapshotCursor: Sendable {
    /// The first key that was not written yet, in a part that is sorted by keys.
    var key: [UInt8] = []
    /// The number of items written, in any other part.
    var place = 0
    /// The next thing to be written of what belongs to the item at `key` or `place`; `nil` while nothing of that item was.
    var innerPlace: UInt64?
    /// The numbers of the shared objects that were written. Looked up, never iterated.
    var numbers: [ObjectIdentifier: UInt64] = [:]
    /// The keys of the shared items that were written. Likewise.
    var written: Set<[UInt8]> = []

    /// Writes the entries of a map, from this place on, until the frame is full.
    /// - Parameter size: about the bytes that a value needs. The sizes of a leaf are read first, so that their cache
    ///   misses overlap.
    /// - Returns: `true` when nothing is left.
    @inline(__always)
    mutating func write<Value>(
        _ map: OrderedMap<Value>, to writer: inout ByteWriter, size: (borrowing Value) -> Int = { _ in 0 },
        _ encode: (_ key: [UInt8], _ value: Value, inout ByteWriter) -> Void
    ) -> Bool {
        var next: [UInt8]?
        map.forEachLeaf(from: key) { keys, values, places in
            var needed: Int = 0
            for place in places { needed &+= keys[place].count &+ size(values[place]) }
            writer.bytes.append(atMost: max(0, min(needed, SnapshotFormat.frameSize - writer.count))) { _ in }
            for place in places {
                guard writer.count < SnapshotFormat.frameSize else {
                    next = keys[place]
                    return false
                }
                encode(keys[place], values[place], &writer)
            }
            return true
        }
        key = next ?? []
        return next == nil
    }

    /// Writes counted items, from this place on, until the frame is full.
    /// - Returns: `true` when nothing is left.
    mutating func write<Items: SnapshotItems>(
        _ items: Items, to writer: inout ByteWriter, _ encode: (Items.Element, inout ByteWriter) -> Void
    ) -> Bool {
        var isOver = true
        items.forEach(from: place) { item in
            guard writer.count < SnapshotFormat.frameSize else {
                isOver = false
                return false
            }
            encode(item, &writer)
            place += 1
            return true
        }
        return isOver
    }
}

/// Items in an order of their own, counted from 0 on.
protocol SnapshotItems {
    associatedtype Element

    /// Calls `body` with the items from `place` on, in order, until it returns `false`.
    func forEach(from place: Int, _ body: (Element) -> Bool)
}
