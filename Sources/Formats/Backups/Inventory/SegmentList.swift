import Bytes
import Raft
import Replay
import StateMachine
import TLS

/// The names of consecutive segments of one shipper, which replaces this object after each upload. It spares readers
/// of the recent log a listing of all segments (docs/internals/disk-format.md).
struct SegmentList: Sendable {
    /// `CLUSTER_CHAIN_FIRST_NONCE`.
    struct Name: Sendable, CustomStringConvertible {
        let cluster: ClusterID
        let chain: UInt64
        let first: LogIndex
        var nonce: UInt32 = .random(in: 0 ... .max)

        var description: String { "\(cluster)_\(chain)_\(first)_\(nonce)" }
    }

    private static let capacity: Int = 360
    private static let magic: [UInt8] = Array("RAFTDSL1".utf8)

    let name: Name
    /// See ``History/start``.
    let chainStart: UInt64
    /// A position that the cluster's record had within these segments.
    var recorded: LogIndex = 0
    var segments: [(name: SegmentName, size: UInt64)] = []

    var chain: UInt64 { name.chain }
    var end: RestorePoint? { segments.last?.name.end }

    /// A full list becomes the next one.
    mutating func append(_ segment: SegmentName, _ response: LogResponse) {
        invariant(segment.chain == chain, "\(segment) does not belong in \(name)")
        if segments.count == Self.capacity {
            let next = Name(cluster: name.cluster, chain: chain, first: segment.indexes.lowerBound)
            self = SegmentList(name: next, chainStart: chainStart)
        }
        segments.append((segment, UInt64(response.bytes.count)))
        if response.page.reachesHead { recorded = response.page.head.shipping?.latest.through ?? 0 }
    }

    var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.append(bytes: Self.magic)
        writer.appendVarint(chainStart)
        writer.appendVarint(recorded)
        var previous: [UInt64] = Array(repeating: 0, count: 8)
        for (segment, size) in segments {
            let numbers: [UInt64] = segment.numbers + [size]
            for (number, last) in zip(numbers, previous) { writer.appendVarint(number ^ last) }
            previous = numbers
        }
        return writer.bytes + SHA256.digest(writer.bytes)
    }
}

extension SegmentList {
    /// - Returns: `nil` if it is corrupt, partly written, or of another format.
    init?(_ bytes: [UInt8], named name: Name) {
        let body: ArraySlice<UInt8> = bytes.dropLast(SHA256.length)
        guard body.starts(with: Self.magic), SHA256.digest(body) == Array(bytes.suffix(SHA256.length)) else {
            return nil
        }
        var reader = ByteReader(body.dropFirst(Self.magic.count))
        var numbers: [UInt64] = Array(repeating: 0, count: 8)
        do {
            self.init(name: name, chainStart: try reader.readVarint(), recorded: try reader.readVarint())
            while !reader.isAtEnd {
                numbers = try numbers.map { try $0 ^ reader.readVarint() }
                guard let segment = SegmentName(of: name.cluster, numbers: numbers.dropLast()) else { return nil }
                segments.append((segment, numbers[7]))
            }
        } catch {
            return nil
        }
    }
}

extension SegmentList.Name {
    init?(_ text: String) {
        let parts: [Substring] = text.utf8.split(separator: UInt8(ascii: "_")).map(Substring.init)
        guard parts.count == 4, let cluster = ClusterID(hex: String(parts[0])), let chain = UInt64(parts[1]),
            let first = UInt64(parts[2]), let nonce = UInt32(parts[3])
        else { return nil }
        self.init(cluster: cluster, chain: chain, first: first, nonce: nonce)
    }

    /// The lists of each chain in a listing, oldest first.
    static func chains(in listing: Listing) -> [[Self]] {
        Dictionary(grouping: listing.keys.compactMap(Self.init)) { [$0.cluster.high, $0.cluster.low, $0.chain] }.values
            .map { $0.sorted { ($0.first, $0.nonce) < ($1.first, $1.nonce) } }
    }
}
