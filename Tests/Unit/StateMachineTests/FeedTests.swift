import Raft
import Testing

@testable import StateMachine

/// The feed: what a watch of several kinds is told.
@Suite struct FeedTests {
    private static let all = [AccessRules.Resource.keys, .sessions, .heaps].map {
        AccessRules.Scope(resource: $0, name: [], isPrefix: true)
    }

    private struct Machine {
        var state = StateMachine()

        mutating func apply(_ operation: Operation) {
            #expect(state.applyNext(Command(operation), at: 1000) != nil)
        }

        mutating func append(_ code: String, to session: UInt8 = 0x73) {
            let entry = SessionEntry(inputHeap: nil, outputHeap: [0x68], outputFS: nil, code: Array(code.utf8))
            apply(.session(SessionCommand([session], .append(entry, expecting: .anything))))
        }

        /// The feed in pages of one event.
        func feed(_ scopes: [AccessRules.Scope] = all) -> [FeedEvent.Content] {
            var found: [FeedEvent.Content] = []
            var position = EventPosition.endOf(revision: 0)
            while case .page(let events, let next) = state.feed(of: scopes, after: position, limit: 1, maxBytes: 1),
                next > position
            {
                #expect(events.allSatisfy { $0.position > position && $0.position <= next })
                found += events.map(\.content)
                position = next
            }
            return found
        }
    }

    private static func entry(_ content: FeedEvent.Content) -> String? {
        guard case .entry(_, let index, let entry) = content else { return nil }
        return "\(index) \(entry.map { String(decoding: $0.entry.code, as: UTF8.self) } ?? "gone")"
    }

    @Test func changesOfAllKindsComeInOneOrder() {
        var machine = Machine()
        machine.apply(.put(key: [1], value: [2], condition: .none))
        machine.append("one")
        machine.apply(.heap(HeapCommand([0x68], .replace([HeapTag(key: [0x6B], value: [])]))))
        machine.apply(.session(SessionCommand([0x73], .fork(to: [0x74]))))
        machine.apply(.delete(key: [1], condition: .none))
        machine.apply(.session(SessionCommand([0x74], .trim(before: 1))))
        machine.apply(.session(SessionCommand([0x74], .delete)))
        let feed = machine.feed()
        #expect(feed.count == 7)
        #expect(feed[0] == .key([1], .put(value: [2])) && feed[4] == .key([1], .delete))
        #expect(Self.entry(feed[1]) == "0 one")
        #expect(feed[2] == .tags(heap: [0x68], [HeapTag(key: [0x6B], value: [])]))
        #expect(feed[3] == .fork(session: [0x74], SessionOrigin(session: [0x73], last: 0)))
        #expect(feed[5] == .trim(session: [0x74], first: 1) && feed[6] == .sessionDeleted([0x74]))
        let one = AccessRules.Scope(resource: .sessions, name: [0x73], isPrefix: false)
        #expect(machine.feed([one]).count == 1)
    }

    /// The entry of another log that has the name now is not taken for the one that is gone.
    @Test func whatIsGoneIsSaidToBe() {
        var machine = Machine()
        machine.append("one")
        machine.apply(.session(SessionCommand([0x73], .delete)))
        machine.append("other")
        #expect(machine.feed().compactMap(Self.entry) == ["0 gone", "0 other"])
        for value in [1, 2] as [UInt8] {
            machine.apply(.heap(HeapCommand([0x68], .replace([HeapTag(key: [0x6B], value: [value])]))))
        }
        #expect(
            machine.feed().suffix(2) == [
                .tags(heap: [0x68], nil), .tags(heap: [0x68], [HeapTag(key: [0x6B], value: [2])]),
            ])
    }

    @Test func itGoesOnAfterASnapshot() throws {
        var machine = Machine()
        machine.append("one")
        machine.apply(.put(key: [1], value: [2], condition: .none))
        machine.apply(.expiring(.after(milliseconds: 1000), .put(key: [2], value: [], condition: .none)))
        machine.apply(.lease(.expire([LeaseClaim(name: Lease.name(ofKey: [2]), token: 3)], term: 1)))
        let feed = machine.feed()
        #expect(feed.last == .key([2], .expire))
        machine.state = try machine.state.restored()
        #expect(machine.feed() == feed)
    }
}
