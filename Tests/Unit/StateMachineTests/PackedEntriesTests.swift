import Bytes
import Testing

@testable import StateMachine

@Suite struct PackedEntriesTests {
    @Test(arguments: 1...4 as ClosedRange<UInt64>) func keepsEntriesWhateverTheWrites(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var packed = PackedEntries()
        var model: [[UInt8]] = []
        for _ in 0..<60 {
            let copy = packed
            let before = model
            let largest = Bool.random(using: &random) ? 100 : 5000
            let sizes = (0..<Int.random(in: 1...8, using: &random)).map { _ in
                Int.random(in: 1...largest, using: &random)
            }
            for (place, size) in sizes.enumerated() {
                let entry = [UInt8](repeating: UInt8(truncatingIfNeeded: model.count), count: size)
                let following = sizes.dropFirst(place + 1).reduce(0, +)
                packed.append(count: entry.count, following: following) { $0.append(entry.span) }
                model.append(entry)
            }
            if Bool.random(using: &random) { packed.releaseSpareCapacity() }
            #expect(copy.last.map { Array($0) } == before.last, "seed \(seed)")
        }
        #expect(packed.map { Array($0) } == model, "seed \(seed)")
        #expect(packed.byteCount == model.byteCount, "seed \(seed)")
    }
}
