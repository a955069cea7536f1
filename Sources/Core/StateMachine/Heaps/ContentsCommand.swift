import Bytes
public import DataFiles
public import Raft

/// A change of the contents of heaps. Conditions are about the revision of the contents, not about tags.
public enum ContentsCommand: Sendable, Equatable {
    /// The most heaps that one command joins.
    public static let maximumParts = 1000

    /// Gives a heap contents whose chunks lie on the members' disks already.
    case put(heap: [UInt8], Manifest, Condition, Promise = Promise())
    /// Gives a heap the contents of others, one after the other, unless they have more than `maxSize` bytes.
    case compose(heap: [UInt8], parts: [[UInt8]], Condition, maxSize: UInt64)
    /// Removes contents and tags.
    case delete(heap: [UInt8], Condition)
    /// Begins the next sweep, unless another node has since this one.
    case sweep(after: UInt64)
    /// Only a leader logs it, and it is never forwarded.
    case archive(ArchiveCommand, Promise)

    /// The word of some members that they have all chunks of a put, and keep them until sweep number `sweep + 2`.
    public struct Promise: Sendable, Equatable {
        public let holders: [InstanceID]
        public let sweep: UInt64

        public init(holders: [InstanceID] = [], sweep: UInt64 = 0) {
            self.holders = holders
            self.sweep = sweep
        }

        fileprivate init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
            holders = try reader.readList(minimumSize: 16) { reader throws(ByteReader.Failure) in
                try reader.readRandomID()
            }
            sweep = try reader.readUInt64()
        }
    }

    var mayGrowState: Bool {
        switch self {
        case .put, .compose: true
        case .delete, .sweep, .archive: false
        }
    }

    /// The approximate size in memory, in bytes.
    var byteCount: Int {
        switch self {
        case .put(let heap, let manifest, _, _): heap.count + manifest.chunks.count * MemoryLayout<Chunk>.size
        case .compose(let heap, let parts, _, _): parts.reduce(heap.count) { $0 + $1.count }
        case .delete(let heap, _): heap.count
        case .sweep: 8
        case .archive(let command, _): command.byteCount
        }
    }
}

extension Operation {
    /// The change of contents that it makes, under a lease or not.
    public var contentsCommand: ContentsCommand? {
        switch self {
        case .contents(let command): command
        case .underLease(_, _, let operation): operation.contentsCommand
        default: nil
        }
    }

    /// True if it adds heap contents or a pack, which a majority of the voters must hold.
    public var isUpload: Bool {
        switch contentsCommand {
        case .put, .archive: true
        default: false
        }
    }

    /// A put of contents, completed by what only the end of its upload tells. Other operations stay as they are.
    public func storing(_ chunks: [Chunk], digest: ContentDigest?, _ promise: ContentsCommand.Promise) -> Operation {
        switch self {
        case .contents(.put(let heap, let manifest, let condition, _)):
            .contents(
                .put(heap: heap, Manifest(chunks: chunks, digest: digest, type: manifest.type), condition, promise))
        case .underLease(let claim, let ends, let operation):
            .underLease(claim, ends: ends, operation.storing(chunks, digest: digest, promise))
        default: self
        }
    }
}

/// The outcome of a change of the contents of heaps.
public enum ContentsOutcome: Sendable, Equatable {
    case written(revision: UInt64, created: Bool, size: UInt64, digest: ContentDigest?)
    /// `existed` is false if there were neither contents nor tags.
    case deleted(revision: UInt64, existed: Bool)
    case swept
    /// A rejected block differed from its entries, which stay where they were.
    case archived(rejectedBlocks: UInt64)
    /// Nothing changed. `current` is the revision of the contents, `nil` without any.
    case conditionFailed(current: UInt64?)
    /// Nothing changed: the promise is too old for this sweep, or not that of a majority of the voters. It must be asked for again.
    case notHeld(sweep: UInt64)
    /// Nothing changed: the part at this place, counted from 0, has no contents.
    case partMissing(place: UInt64)
    /// Nothing changed: the parts have too many bytes, or chunks.
    case tooLarge(size: UInt64, chunks: UInt64)

    /// The bytes that it takes beside the space of a plain outcome.
    static let extraByteCount = 80
}

// The bytes of a command. Names have their length before them; manifests and conditions are as in their files.
//
//     1 put       heap, manifest, condition, count, each holder's instance 16, sweep u64
//     2 compose   heap, count, each part, condition, largest size u64
//     3 delete    heap, condition
//     4 sweep     the sweep before u64
//     5 archive   as in ArchiveCommand.swift, then holders and sweep as for a put
//     6 archive   the same, if it needs disk format 9
extension ContentsCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .put(let heap, let manifest, let condition, let promise):
            writer.append(kind: 1, heap, manifest, condition, Counted(promise.holders), promise.sweep)
        case .compose(let heap, let parts, let condition, let maxSize):
            writer.append(kind: 2, heap, Counted(parts), condition, maxSize)
        case .delete(let heap, let condition): writer.append(kind: 3, heap, condition)
        case .sweep(let last): writer.append(kind: 4, last)
        case .archive(let command, let promise):
            writer.append(kind: command.needsFormat9 ? 6 : 5, command, Counted(promise.holders), promise.sweep)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1:
            let (heap, manifest) = (try reader.readName(), try Manifest(reading: &reader))
            let condition = try Condition(reading: &reader)
            self = .put(heap: heap, manifest, condition, try Promise(reading: &reader))
        case 2:
            let (heap, count) = (try reader.readName(), try reader.readCount(minimumSize: 2))
            guard (1...ContentsCommand.maximumParts).contains(count) else {
                throw .malformed("a heap of \(count) parts")
            }
            var parts: [[UInt8]] = []
            for _ in 0..<count { parts.append(try reader.readName()) }
            self = .compose(heap: heap, parts: parts, try Condition(reading: &reader), maxSize: try reader.readUInt64())
        case 3: self = .delete(heap: try reader.readName(), try Condition(reading: &reader))
        case 4: self = .sweep(after: try reader.readUInt64())
        case 5, 6:
            self = .archive(try ArchiveCommand(reading: &reader, isFormat9: kind == 6), try Promise(reading: &reader))
        default: throw .unknown("the change \(kind) of a heap's contents is unknown")
        }
    }
}

// The bytes of an outcome: its number, then its fields in order. What may be absent follows a flag.
extension ContentsOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .written(let revision, let created, let size, let digest):
            writer.append(kind: 1, revision, created, size, digest)
        case .deleted(let revision, let existed): writer.append(kind: 2, revision, existed)
        case .swept: writer.append(kind: 3)
        case .conditionFailed(let current): writer.append(kind: 4, current)
        case .notHeld(let sweep): writer.append(kind: 5, sweep)
        case .partMissing(let place): writer.append(kind: 6, place)
        case .tooLarge(let size, let chunks): writer.append(kind: 7, size, chunks)
        case .archived(let rejected): writer.append(kind: 8, rejected)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1:
            self = .written(
                revision: try reader.readUInt64(), created: try reader.readFlag(), size: try reader.readUInt64(),
                digest: try reader.readFlag() ? try ContentDigest(reading: &reader) : nil)
        case 2: self = .deleted(revision: try reader.readUInt64(), existed: try reader.readFlag())
        case 3: self = .swept
        case 4: self = .conditionFailed(current: try reader.readFlag() ? try reader.readUInt64() : nil)
        case 5: self = .notHeld(sweep: try reader.readUInt64())
        case 6: self = .partMissing(place: try reader.readUInt64())
        case 7: self = .tooLarge(size: try reader.readUInt64(), chunks: try reader.readUInt64())
        case 8: self = .archived(rejectedBlocks: try reader.readUInt64())
        default: throw .malformed("the outcome \(kind) of a heap's contents is unknown")
        }
    }
}
