import Bytes
import Testing

@Suite struct SerialMapTests {
    @Test(arguments: 1...3 as ClosedRange<UInt64>, [6, 40, 3000] as [UInt64])
    func behavesLikeADictionary(seed: UInt64, keyCount: UInt64) {
        var random = SeededRandom(seed: seed)
        // Random keys collide, which consecutive ones hardly do.
        let keys = (0..<keyCount).map { _ in random.next() }
        var map = SerialMap<Int>()
        var model: [UInt64: Int] = [:]
        for step in 0..<4000 {
            let key = keys[Int.random(in: keys.indices, using: &random)]
            if Bool.random(using: &random) {
                map.set(step, forKey: key)
                model[key] = step
            } else {
                #expect(map.removeValue(forKey: key) == model.removeValue(forKey: key), "seed \(seed)")
            }
        }
        #expect(keys.map { map[$0] } == keys.map { model[$0] }, "seed \(seed)")
        #expect(map.count == model.count && map.isEmpty == model.isEmpty, "seed \(seed)")
    }
}
