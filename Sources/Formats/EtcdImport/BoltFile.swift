// The file format of bbolt, etcd's storage engine. Integers are little-endian.
//
//     page          id u64, flags u16 (1: branch, 2: leaf, 4: meta), count u16, overflow u32 (further pages), body
//     meta body     magic u32, version u32, page size u32, flags u32, root bucket, free list u64, page count u64,
//                   transaction u64, FNV-1a of the preceding fields u64. Pages 0 and 1 are written in turn.
//     branch body   count × (offset u32, key size u32, child page u64), then the keys
//     leaf body     count × (flags u32 (1: bucket), offset u32, key size u32, value size u32), then keys and values
//     bucket        root page u64, sequence u64; with root 0 a leaf page follows inline
//
// An offset counts from the start of its element.

/// A read-only view of a bbolt file. Only meta pages have checksums, so it checks the structure of all that it reads.
public struct BoltFile {
    /// Returns `count` bytes at `offset`; fewer only at the end of the file.
    public typealias Read = (_ offset: Int, _ count: Int) throws -> [UInt8]
    typealias Visit = (_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) throws -> Void

    private struct Meta {
        let pageSize: Int
        let root: UInt64
        let pageCount: UInt64
        let transaction: UInt64
    }

    /// The progress of one pass over a bucket.
    private struct Walk {
        let holdsBuckets: Bool
        var pages: Set<UInt64> = []
        var lastKey: ArraySlice<UInt8> = []
    }

    private static let magic: [UInt8] = [0xED, 0xDA, 0x0C, 0xED]
    private static let pageSizes: [Int] = (9...16).map { 1 << $0 }
    /// The size of a page header, an element and a bucket header.
    private static let headerSize: Int = 16
    private static let maximumDepth: Int = 64

    /// True if one meta page is invalid. It may have been the newer one, so the last transaction may be missing.
    public let hasDamagedMeta: Bool
    private let read: Read
    private let meta: Meta
    private var buckets: [[UInt8]: ArraySlice<UInt8>] = [:]

    /// True if the file has the magic number or a valid second meta page. It may still be corrupt.
    public static func isRecognized(_ read: Read) throws -> Bool {
        try read(headerSize, magic.count) == magic || pageSizes.contains { try meta(at: $0, read) != nil }
    }

    /// Selects the newer valid meta page and reads the list of buckets.
    /// - Throws: ``ImportFailure/corrupt(_:)``, and the errors of `read`.
    public init(size: Int, read: @escaping Read) throws {
        let first: Meta? = try Self.meta(at: 0, read)
        let offsets: [Int] = first.map { [$0.pageSize] } ?? Self.pageSizes
        let valid: [Meta] = try [first].compactMap(\.self) + offsets.compactMap { try Self.meta(at: $0, read) }
        guard let newest = valid.max(by: { $0.transaction < $1.transaction }) else {
            throw ImportFailure.corrupt("neither meta page is valid")
        }
        guard newest.pageCount <= size / newest.pageSize else {
            throw ImportFailure.corrupt("it ends after \(size / newest.pageSize) of \(newest.pageCount) pages")
        }
        self.read = read
        meta = newest
        hasDamagedMeta = valid.count < 2
        var found: [[UInt8]: ArraySlice<UInt8>] = [:]
        var walk: Walk = Walk(holdsBuckets: true)
        try visit(page: meta.root, depth: 0, &walk) { found[Array($0)] = $1 }
        buckets = found
    }

    func hasBucket(_ name: String) -> Bool { buckets[Array(name.utf8)] != nil }

    /// Calls `body` for each pair of a top-level bucket, in key order. A missing bucket counts as empty.
    /// - Complexity: reads each page of the bucket once.
    func forEach(in name: String, _ body: Visit) throws {
        guard let bucket = buckets[Array(name.utf8)] else { return }
        guard bucket.count >= Self.headerSize else { throw ImportFailure.corrupt("bucket \(name) has no header") }
        var walk: Walk = Walk(holdsBuckets: false)
        let root: UInt64 = bucket.littleEndian(at: 0, size: 8)
        guard root == 0 else { return try visit(page: root, depth: 0, &walk, body) }
        try visit(bucket.dropFirst(Self.headerSize), named: "the page of bucket \(name)", depth: 0, &walk, body)
    }

    private static func meta(at offset: Int, _ read: Read) throws -> Meta? {
        let body: ArraySlice<UInt8> = try read(offset + headerSize, 64)[...]
        guard body.count == 64, body.starts(with: magic), body.littleEndian(at: 4, size: 4) == 2,
            body.littleEndian(at: 56, size: 8) == body.prefix(56).fnv1a
        else { return nil }
        let pageSize: Int = Int(body.littleEndian(at: 8, size: 4))
        guard pageSizes.contains(pageSize), offset == 0 || offset == pageSize else { return nil }
        return Meta(
            pageSize: pageSize, root: body.littleEndian(at: 16, size: 8), pageCount: body.littleEndian(at: 40, size: 8),
            transaction: body.littleEndian(at: 48, size: 8))
    }

    private func visit(page id: UInt64, depth: Int, _ walk: inout Walk, _ body: Visit) throws {
        func corrupt(_ reason: String) -> ImportFailure { .corrupt("page \(id) \(reason)") }
        guard id >= 2, id < meta.pageCount else { throw corrupt("is not among the data pages") }
        guard depth < Self.maximumDepth else { throw corrupt("is nested too deeply") }
        var page: [UInt8] = try read(Int(id) * meta.pageSize, meta.pageSize)
        guard page.count == meta.pageSize else { throw corrupt("is truncated") }
        guard page[...].littleEndian(at: 0, size: 8) == id else { throw corrupt("has the ID of another page") }
        let overflow: UInt64 = page[...].littleEndian(at: 12, size: 4)
        guard overflow < meta.pageCount - id else { throw corrupt("continues beyond the last page") }
        guard (id...id + overflow).allSatisfy({ walk.pages.insert($0).inserted }) else {
            throw corrupt("is used twice")
        }
        if overflow > 0 { page = try read(Int(id) * meta.pageSize, Int(overflow + 1) * meta.pageSize) }
        try visit(page[...], named: "page \(id)", depth: depth, &walk, body)
    }

    private func visit(
        _ page: ArraySlice<UInt8>, named name: @autoclosure () -> String, depth: Int, _ walk: inout Walk, _ body: Visit
    ) throws {
        guard page.count >= Self.headerSize else { throw ImportFailure.corrupt("\(name()) is truncated") }
        func field(_ offset: Int, _ size: Int) -> Int { Int(page.littleEndian(at: offset, size: size)) }
        let isLeaf: Bool = field(8, 2) == 2
        let count: Int = field(10, 2)
        // bbolt packs the data without gaps, which exposes a damaged count, offset or size.
        var next: Int = Self.headerSize * (1 + count)
        guard isLeaf || field(8, 2) == 1, next <= page.count, count > 0 || isLeaf && depth == 0 else {
            throw ImportFailure.corrupt("\(name()) has an invalid header")
        }
        for element in stride(from: Self.headerSize, to: next, by: Self.headerSize) {
            let start: Int = element + field(element + (isLeaf ? 4 : 0), 4)
            let keySize: Int = field(element + (isLeaf ? 8 : 4), 4)
            let end: Int = start + keySize + (isLeaf ? field(element + 12, 4) : 0)
            guard start == next, end <= page.count, !isLeaf || field(element, 4) == (walk.holdsBuckets ? 1 : 0) else {
                throw ImportFailure.corrupt("\(name()) has an invalid element at byte \(element)")
            }
            next = end
            guard isLeaf else {
                try visit(page: page.littleEndian(at: element + 8, size: 8), depth: depth + 1, &walk, body)
                continue
            }
            let pair: ArraySlice<UInt8> = page[page.startIndex + start..<page.startIndex + end]
            guard walk.lastKey.lexicographicallyPrecedes(pair.prefix(keySize)) else {
                throw ImportFailure.corrupt("\(name()) has keys that are out of order")
            }
            walk.lastKey = pair.prefix(keySize)
            try body(walk.lastKey, pair.dropFirst(keySize))
        }
    }
}
