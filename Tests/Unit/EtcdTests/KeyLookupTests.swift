import API
import Etcd
import ReplicaTypes
import StateMachine
import Testing

@testable import EtcdAPI

/// Reads of one key, which bypass the general range.
@Suite struct KeyLookupTests {
    private let node = ServerWorld()

    private func range(_ key: String, _ set: (inout RangeRequest) -> Void = { _ in }) -> RangeRequest {
        .with {
            $0.key = bytes(key)
            set(&$0)
        }
    }

    @Test(arguments: ["small", "empty", "large", "absent"])
    func theResponseEqualsThatOfTheGeneralRange(key: String) {
        node.store.grant(7)
        node.store.write(.together([.set("small", "1"), .set("empty")]))
        node.store.write(.set("small", "2", lease: 7))
        node.store.write(.set("large", String(repeating: "x", count: 200_000)))
        let lookup = node.call("KV/Range", range(key))
        // Every key passes this filter.
        let general = node.call("KV/Range", range(key) { $0.minModRevision = 1 })
        node.settle()
        #expect(lookup.hasSucceeded && lookup.messages == general.messages)
    }

    @Test func optionsAreObeyed() throws {
        node.store.write(.set("a", "1"))
        node.store.write(.set("a", "2"))
        let requests = [
            range("a") { $0.revision = 2 }, range("a") { $0.keysOnly = true }, range("a") { $0.countOnly = true },
            range("a") { $0.maxModRevision = 2 }, range("") { $0.rangeEnd = bytes("b") }, range(""),
        ]
        let clients = requests.map { node.call("KV/Range", $0) }
        node.settle()
        let found = try clients.prefix(4).map { try $0.last(RangeResponse.self).kvs.map(\.text) }
        #expect(found == [["a=1@2"], ["a=@3"], [], []])
        #expect(clients.suffix(2).map(\.error) == [.emptyKey, .emptyKey])
    }

    @Test(arguments: [false, true])
    func itIsLinearizableUnlessSerializable(isSerializable: Bool) {
        _ = node.call("KV/Range", range("a") { $0.serializable = isSerializable })
        guard case .read(.etcdKey, let consistency) = node.pending.first?.request else {
            Issue.record("no lookup was submitted")
            return
        }
        #expect(consistency == (isSerializable ? .stale : .linearizable))
    }

    @Test func aTransientFailureIsRetried() {
        let client = node.call("KV/Range", range("a"))
        node.answerNext(with: .overloaded(reason: "busy"))
        node.pass(milliseconds: 100)
        node.settle()
        #expect(client.hasSucceeded)
    }

    @Test func itNeedsTheRightToRead() {
        var rules = AccessRules.nothing
        rules.read = [AccessRules.Scope(resource: .keys, name: bytes("a"), isPrefix: true)]
        let secret = AccessToken.Secret(id: 1, digest: Array(repeating: 0, count: 32))
        node.store.apply(.token(.create(name: bytes("app"), secret, rules, expiresAt: nil, by: [])))
        let clients = ["a", "b"].map { node.call("KV/Range", range($0), as: "app") }
        node.settle()
        #expect(clients[0].hasSucceeded && clients[1].error == .permissionDenied)
    }
}
