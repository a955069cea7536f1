import Bytes
import Testing
import Tiers

@Suite struct ChunkCutterTests {
    private static let noise: [UInt8] = {
        var (random, writer) = (SeededRandom(seed: 1), ByteWriter())
        for _ in 0..<(24 << 17) { writer.append(random.next()) }
        return writer.bytes
    }()

    private func cut(_ bytes: [UInt8], piece: Int = 100_000) -> [[UInt8]] {
        var (cutter, chunks) = (ChunkCutter(), [[UInt8]]())
        for start in stride(from: 0, to: bytes.count, by: piece) {
            cutter.add(Array(bytes[start...].prefix(piece)))
            while let chunk = cutter.next(isEnd: start + piece >= bytes.count) { chunks.append(chunk) }
        }
        return chunks
    }

    @Test(.slow, arguments: [33, 512 << 10, 5_000_000]) func cutsDoNotDependOnThePieces(piece: Int) {
        let chunks = cut(Self.noise, piece: piece)
        let isWhole = chunks.reduce(into: [], +=) == Self.noise
        #expect(isWhole)
        #expect(chunks.map(\.count) == cut(Self.noise).map(\.count))
        #expect(chunks.dropLast().map(\.count).allSatisfy(ChunkCutter.sizes.contains))
    }

    @Test(.slow) func anInsertionLeavesLaterChunksAsTheyWere() {
        let (before, after) = (cut(Self.noise), cut([1, 2, 3] + Self.noise))
        let changed = after.count { !before.contains($0) }
        #expect(changed <= 2 && after.count > 15)
    }

    @Test func bytesWithoutACutEndAtTheLargestSize() {
        let mebibyte = 1 << 20
        let sizes = cut(Array(repeating: 0, count: 5 * mebibyte)).map(\.count)
        #expect(sizes == [2 * mebibyte, 2 * mebibyte, mebibyte])
    }
}
