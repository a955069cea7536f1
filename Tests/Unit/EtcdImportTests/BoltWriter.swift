import Bytes

typealias Pair = (key: [UInt8], value: [UInt8])

/// Writes bbolt files with inline buckets, overflow pages and several levels of branches.
final class BoltWriter {
    private static let fanOut = 3
    private let pageSize: Int
    private var pages: [UInt8] = []
    private var pageCount: Int { 2 + pages.count / pageSize }

    init(pageSize: Int = 512) { self.pageSize = pageSize }

    /// - Parameter versions: the buckets of each meta page, with its transaction.
    func file(_ versions: [(transaction: UInt64, buckets: [String: [Pair]])]) -> [UInt8] {
        let roots = versions.map { _, buckets in
            let pairs = buckets.sorted { $0.key < $1.key }.map { (Array($0.key.utf8), bucket($0.value)) }
            return add(leaf(pairs, flags: 1))
        }
        return meta(0, roots[0], versions[0].transaction)
            + meta(1, roots[roots.count - 1], versions[roots.count - 1].transaction) + pages
    }

    private func bucket(_ pairs: [Pair]) -> [UInt8] {
        let pairs = pairs.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        if pairs.count <= Self.fanOut { return [UInt8](repeating: 0, count: 16) + leaf(pairs) }
        var level = groups(pairs).map { (key: $0[0].key, page: add(leaf($0))) }
        while level.count > 1 { level = groups(level).map { ($0[0].key, add(branch($0))) } }
        var header = ByteWriter()
        header.append(level[0].page)
        header.append(0 as UInt64)
        return header.bytes
    }

    private func groups<Item>(_ items: [Item]) -> [[Item]] {
        stride(from: 0, to: items.count, by: Self.fanOut).map { Array(items[$0...].prefix(Self.fanOut)) }
    }

    private func header(flags: UInt16, count: Int) -> ByteWriter {
        var page = ByteWriter()
        page.append(0 as UInt64)
        page.append(flags)
        page.append(UInt16(count))
        page.append(0 as UInt32)
        return page
    }

    private func leaf(_ pairs: [Pair], flags: Int = 0) -> [UInt8] {
        var page = header(flags: 2, count: pairs.count)
        var data: [UInt8] = []
        for (place, pair) in pairs.enumerated() {
            let offset = 16 * (pairs.count - place) + data.count
            for field in [flags, offset, pair.key.count, pair.value.count] { page.append(UInt32(field)) }
            data += pair.key + pair.value
        }
        return page.bytes + data
    }

    private func branch(_ children: [(key: [UInt8], page: UInt64)]) -> [UInt8] {
        var page = header(flags: 1, count: children.count)
        var data: [UInt8] = []
        for (place, child) in children.enumerated() {
            page.append(UInt32(16 * (children.count - place) + data.count))
            page.append(UInt32(child.key.count))
            page.append(child.page)
            data += child.key
        }
        return page.bytes + data
    }

    private func add(_ bytes: [UInt8]) -> UInt64 {
        let id = UInt64(pageCount)
        var page = ByteWriter()
        page.append(bytes: bytes)
        page.pad(toMultipleOf: pageSize)
        page.overwrite(id, at: 0)
        page.overwrite(UInt32(page.count / pageSize - 1), at: 12)
        pages += page.bytes
        return id
    }

    private func meta(_ id: UInt64, _ root: UInt64, _ transaction: UInt64) -> [UInt8] {
        var page = header(flags: 4, count: 0)
        page.overwrite(id, at: 0)
        for field in [0xED0C_DAED, 2, UInt32(pageSize), 0] { page.append(field) }
        for field in [root, 0, .max, UInt64(pageCount), transaction] { page.append(field) }
        page.append(page.bytes[16...].reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 })
        page.pad(toMultipleOf: pageSize)
        return page.bytes
    }
}

extension ByteWriter {
    mutating func pad(toMultipleOf alignment: Int) {
        append(bytes: repeatElement(0, count: (alignment - count % alignment) % alignment))
    }
}
