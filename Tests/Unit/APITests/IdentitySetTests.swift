import API
import Bytes
import Testing

@Suite struct IdentitySetTests {
    private final class Item {}

    @Test(arguments: [3, 40]) func itHoldsWhatASetHolds(size: Int) {
        var random = SeededRandom(seed: UInt64(size))
        let items = (0..<size).map { _ in Item() }
        var set = IdentitySet<Item>()
        var model: Set<ObjectIdentifier> = []
        for step in 0..<2000 {
            let item = items[Int.random(in: items.indices, using: &random)]
            // Phases that fill the set alternate with phases that empty it.
            if (step / 250).isMultiple(of: 2) {
                set.insert(item)
                model.insert(ObjectIdentifier(item))
            } else {
                let wasPresent = set.remove(item)
                #expect(wasPresent == (model.remove(ObjectIdentifier(item)) != nil), "seed \(size)")
            }
            #expect(set.count == model.count && Set(set.elements.map(ObjectIdentifier.init)) == model, "seed \(size)")
        }
    }
}
