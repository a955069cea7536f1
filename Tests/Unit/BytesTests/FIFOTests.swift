import Bytes
import Testing

@Suite struct FIFOTests {
    @Test(arguments: 1...3 as ClosedRange<UInt64>) func behavesLikeAnArray(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var queue = FIFO<Int>()
        var model: [Int] = []
        for step in 0..<2000 {
            switch Int.random(in: 0..<100, using: &random) {
            case 0:
                #expect(queue.removeAll() == model, "seed \(seed)")
                model = []
            case 1..<8:
                queue.prepend([step, -step])
                model = [step, -step] + model
            case 8..<55:
                queue.append(step)
                model.append(step)
            default: #expect(queue.popFirst() == (model.isEmpty ? nil : model.removeFirst()), "seed \(seed)")
            }
            #expect(queue.first == model.first && queue.count == model.count, "seed \(seed)")
        }
    }
}
