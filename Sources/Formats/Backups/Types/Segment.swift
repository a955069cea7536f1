import Bytes
import DataFiles
import Replay
import StateMachine
import TLS

/// A shipped page of the log, and the places of its chunks (docs/internals/disk-format.md).
struct Segment {
    /// The bytes of a chunk within `bundles/SEGMENT.NUMBER`.
    struct Place {
        let bundle: String
        let offset: Int
    }

    private static let magic: [UInt8] = Array("RAFTDSG1".utf8)

    let page: LogPage
    /// For each of the page's chunks, the number of its bundle; 0 if the cluster could not supply it.
    private let bundles: [UInt64]

    static func bundleName(of segment: SegmentName, number: UInt64) -> String { "\(segment).\(number)" }

    /// - Parameter page: as the cluster sent it.
    static func write(page: [UInt8], bundles: [UInt64], to sink: any ByteSink) throws {
        var head = ByteWriter()
        head.append(bytes: magic)
        head.appendVarint(UInt64(bundles.count))
        for number in bundles { head.appendVarint(number) }
        let hasher = SHA256.Hasher()
        for part in [head.bytes, page] {
            hasher.add(part)
            try sink.append(part)
        }
        try sink.append(hasher.finish())
    }

    /// - Returns: `nil` if it is corrupt, partly written, or not the segment of that name.
    /// - Throws: if it is intact but of another format.
    init?(_ bytes: [UInt8], named name: SegmentName) throws {
        let body: ArraySlice<UInt8> = bytes.dropLast(SHA256.length)
        guard !body.isEmpty, SHA256.digest(body) == Array(bytes.suffix(SHA256.length)) else { return nil }
        guard body.starts(with: Self.magic) else { throw BackupFailure.newerFormat }
        var reader = ByteReader(body.dropFirst(Self.magic.count))
        var numbers: [UInt64] = []
        do throws(ByteReader.Failure) {
            for _ in 0..<(try reader.readVarint()) { numbers.append(try reader.readVarint()) }
            page = try LogPage(decoding: try reader.readSlice(reader.remaining))
        } catch {
            if case .unknown = error { throw BackupFailure.newerFormat }
            return nil
        }
        bundles = numbers
        guard page.head.cluster == name.cluster, page.first == name.indexes.lowerBound,
            page.last == name.indexes.upperBound, numbers.count == page.chunks.count
        else { return nil }
    }

    /// The page's chunks; without a place if one is missing.
    func chunks(as name: SegmentName) -> [(chunk: Chunk, place: Place?)] {
        var sizes: [UInt64: Int] = [:]
        return zip(page.chunks, bundles).map { chunk, number in
            defer { sizes[number, default: 0] += chunk.size }
            let place = Place(bundle: Self.bundleName(of: name, number: number), offset: sizes[number] ?? 0)
            return (chunk, number == 0 ? nil : place)
        }
    }
}
