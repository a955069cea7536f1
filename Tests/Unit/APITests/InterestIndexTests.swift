import API
import Bytes
import StateMachine
import Testing
import Tiers

@Suite struct InterestIndexTests {
    private final class Follower {
        let scope: AccessRules.Scope

        init(_ scope: AccessRules.Scope) { self.scope = scope }
    }

    @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func findsWhomAskingEverybodyFinds(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var index = InterestIndex<Follower>()
        var followers: [Follower] = []
        for _ in 0..<2000 {
            let name = (0..<Int.random(in: 0...12, using: &random)).map { _ in random.next() % 8 == 0 ? 1 : 0 as UInt8 }
            let resource: AccessRules.Resource = .random(using: &random) ? .keys : .heaps
            if Int.random(in: 0..<5, using: &random) < 3 || followers.isEmpty {
                let follower = Follower(
                    AccessRules.Scope(resource: resource, name: name, isPrefix: .random(using: &random)))
                followers.append(follower)
                index.add(follower, Interest([follower.scope]))
            } else {
                let follower = followers.remove(at: .random(in: followers.indices, using: &random))
                index.remove(follower, Interest([follower.scope]))
            }
            var found: [ObjectIdentifier] = []
            index.beginSearch()
            index.forEachFollower(of: resource, ([9] + name).dropFirst()) { found.append(ObjectIdentifier($0)) }
            let expected = followers.filter {
                $0.scope.resource == resource
                    && ($0.scope.isPrefix ? name.starts(with: $0.scope.name) : name == $0.scope.name)
            }
            #expect(found.sorted() == expected.map(ObjectIdentifier.init).sorted(), "seed \(seed)")
        }
    }
}
