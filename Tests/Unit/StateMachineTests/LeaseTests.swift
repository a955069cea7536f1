import Raft
import Testing
import Tiers

@testable import StateMachine

@Suite struct LeaseTests {
    /// A state to which operations are applied one after the other.
    private struct Machine {
        var state = StateMachine()
        var term: Term = 1

        mutating func apply(_ operation: Operation) -> Outcome? {
            state.applyNext(Command(operation), at: 1000, term: term)
        }

        mutating func grant(_ name: String, to owner: String) -> Outcome? {
            apply(.lease(.grant(name: Array(name.utf8), owner: Array(owner.utf8), value: [], milliseconds: 5000)))
        }

        var names: [[UInt8]] {
            var names: [[UInt8]] = []
            state.forEachLease(from: []) { name, _ in
                names.append(name)
                return true
            }
            return names
        }
    }

    private static func claim(_ name: String, _ token: UInt64) -> LeaseClaim {
        LeaseClaim(name: Array(name.utf8), token: token)
    }

    @Test func aLeaseHasOneOwnerAndTokensOnlyGrow() {
        var machine = Machine()
        #expect(machine.grant("a", to: "w1") == .lease(.granted(token: 1, milliseconds: 5000)))
        guard case .lease(.held(let lease)) = machine.grant("a", to: "w2") else {
            Issue.record("two owners")
            return
        }
        #expect(lease.owner == Array("w1".utf8) && lease.token == 1)
        #expect(machine.grant("b", to: "w2") == .lease(.granted(token: 3, milliseconds: 5000)))
        #expect(machine.apply(.lease(.release(Self.claim("a", 3)))) == .lease(.released(revision: 4, existed: false)))
        #expect(machine.apply(.lease(.release(Self.claim("a", 1)))) == .lease(.released(revision: 5, existed: true)))
        #expect(machine.grant("a", to: "w2") == .lease(.granted(token: 6, milliseconds: 5000)))
    }

    @Test func aWriteUnderALostLeaseChangesNothing() {
        var machine = Machine()
        let write = Operation.put(key: [0x6B], value: [1], condition: .none)
        #expect(machine.apply(.underLease(Self.claim("a", 1), write)) == .leaseLost)
        #expect(machine.grant("a", to: "w1") == .lease(.granted(token: 2, milliseconds: 5000)))
        #expect(machine.apply(.underLease(Self.claim("a", 1), write)) == .leaseLost)
        #expect(machine.state.get([0x6B]) == nil)
        #expect(machine.apply(.underLease(Self.claim("a", 2), write)) == .put(revision: 4, created: true))
        #expect(machine.apply(.lease(.expire([Self.claim("a", 2)], term: 1))) == .lease(.expired(count: 1)))
        #expect(machine.apply(.underLease(Self.claim("a", 2), write)) == .leaseLost)
        #expect(machine.state.get([0x6B])?.revision == 4)
    }

    @Test func whatALeaderOfAnEarlierTermMeasuredEndsNothing() {
        var machine = Machine()
        for name in ["a", "b"] { #expect(machine.grant(name, to: "w1") != nil) }
        machine.term = 2
        let late = Operation.lease(.expire([Self.claim("a", 1), Self.claim("b", 2)], term: 1))
        #expect(machine.apply(late) == .lease(.expired(count: 0)))
        #expect(machine.names.count == 2)
        // One of the claims is out of date.
        let timely = Operation.lease(.expire([Self.claim("a", 2), Self.claim("b", 2)], term: 2))
        #expect(machine.apply(timely) == .lease(.expired(count: 1)))
        #expect(machine.names == [Array("a".utf8)])
    }

    @Test func onlyWhatClientsKeepDependsOnALease() {
        var machine = Machine()
        #expect(machine.grant("a", to: "w1") != nil)
        let claim = Self.claim("a", 1)
        let inner: [Operation] = [.token(.open), .compareHashes, .underLease(claim, .compareHashes)]
        for operation in inner {
            guard case .invalid = machine.apply(.underLease(claim, operation)) else {
                Issue.record("\(operation) was carried out")
                continue
            }
        }
    }

    // MARK: Keys that expire

    private static func put(_ key: String) -> Operation {
        .put(key: Array(key.utf8), value: [1], condition: .none)
    }

    private static func events(_ state: StateMachine) -> [String] {
        guard case .page(let events, _) = state.events(after: .endOf(revision: 0), limit: .max, maxBytes: .max) else {
            return ["cut"]
        }
        return events.map { "\($0.position) \(String(decoding: $0.key, as: UTF8.self)) \($0.kind == .expire)" }
    }

    @Test func keysEndWithTheirLeaseUnlessTheyWereWrittenAgain() {
        var machine = Machine()
        #expect(machine.grant("w", to: "w1") == .lease(.granted(token: 1, milliseconds: 5000)))
        let claim = Self.claim("w", 1)
        for key in ["c", "a", "b"] {
            #expect(machine.apply(.expiring(.with(claim), Self.put(key))) != .leaseLost)
        }
        #expect(machine.apply(Self.put("b")) == .put(revision: 5, created: false))
        #expect(machine.apply(.lease(.release(claim))) == .lease(.released(revision: 6, existed: true)))
        #expect(machine.state.get(Array("b".utf8))?.revision == 5 && machine.state.count == 1)
        #expect(Self.events(machine.state).suffix(3) == ["5.0 b false", "6.0 a true", "6.1 c true"])
        #expect(machine.apply(.expiring(.with(claim), Self.put("d"))) == .leaseLost)
        #expect(machine.state.count == 1)
    }

    @Test func aKeyWithATimeHasALeaseOfItsOwn() {
        var machine = Machine()
        let write = Operation.expiring(.after(milliseconds: 2000), Self.put("a"))
        #expect(machine.apply(write) == .put(revision: 1, created: true))
        #expect(machine.apply(write) == .put(revision: 2, created: false))
        // The time of the first value ends nothing any more.
        #expect(machine.apply(.lease(.expire([Self.claim("kv/a", 1)], term: 1))) == .lease(.expired(count: 0)))
        #expect(machine.state.count == 1 && machine.names == [Array("kv/a".utf8)])
        #expect(machine.apply(.lease(.expire([Self.claim("kv/a", 2)], term: 1))) == .lease(.expired(count: 1)))
        #expect(machine.state.count == 0 && machine.names.isEmpty)
    }

    @Test func ofATransactionTheKeysExpireThatWereWritten() {
        var machine = Machine()
        func put(_ key: UInt8) -> [TransactionOperation] { [.put(key: [key], value: [])] }
        let transaction = Transaction(
            compare: [Comparison(key: [1], .exists(true))], then: put(2), otherwise: put(3) + [.delete(key: [4])])
        #expect(machine.apply(.expiring(.after(milliseconds: 2000), .transaction(transaction))) != nil)
        #expect(machine.names == [Lease.name(ofKey: [3])])
    }

    @Test(.slow) func aLeaseHasOnlySoManyKeys() {
        var machine = Machine()
        #expect(machine.grant("w", to: "w1") != nil)
        let claim = Self.claim("w", 1)
        for number in 0..<Lease.maximumKeys {
            #expect(machine.apply(.expiring(.with(claim), Self.put("\(number)"))) != .lease(.tooManyKeys))
        }
        #expect(machine.apply(.expiring(.with(claim), Self.put("more"))) == .lease(.tooManyKeys))
        #expect(machine.state.count == Lease.maximumKeys)
        #expect(machine.apply(.lease(.release(claim))) != nil)
        #expect(machine.state.count == 0)
    }

    @Test(.slow) func keysThatAreGoneLeaveRoomForOthers() {
        var machine = Machine()
        #expect(machine.grant("w", to: "w1") != nil)
        let claim = Self.claim("w", 1)
        func put(_ name: String) -> Outcome? { machine.apply(.expiring(.with(claim), Self.put(name))) }
        for number in 0..<Lease.maximumKeys { #expect(put("\(number)") != .lease(.tooManyKeys)) }
        #expect(machine.apply(Self.put("7")) != nil, "it stays from now on")
        #expect(put("more") == .lease(.tooManyKeys), "older programs would not take it")
        #expect(machine.apply(.upgrade(to: .v6)) == .noted)
        #expect(put("more") != .lease(.tooManyKeys))
        #expect(put("more") != .lease(.tooManyKeys), "it has its place already")
        #expect(put("one too many") == .lease(.tooManyKeys))
        #expect(machine.apply(.lease(.release(claim))) != nil)
        #expect(machine.state.count == 1)
    }

    @Test func aLeaseEndsWithAWriteOnlyIfThatIsDone() {
        var machine = Machine()
        #expect(machine.grant("w", to: "w1") != nil)
        let claim = Self.claim("w", 1)
        let refused = Operation.delete(key: [1], condition: .exists)
        #expect(machine.apply(.underLease(claim, ends: true, refused)) == .preconditionFailed(current: nil))
        #expect(machine.names.count == 1)
        #expect(machine.apply(.underLease(claim, ends: true, Self.put("a"))) == .put(revision: 3, created: true))
        #expect(machine.names.isEmpty)
    }

    @Test func whoAsksAgainForALeaseThatWasHeldMayGetIt() {
        var machine = Machine()
        #expect(machine.grant("a", to: "w1") != nil)
        let key = IdempotencyKey(scope: [1], fingerprint: 1)
        let grant = Operation.lease(.grant(name: [0x61], owner: [0x62], value: [], milliseconds: 5000))
        func ask() -> Outcome? {
            machine.state.applyNext(Command(grant, idempotencyKey: key), at: 1000)
        }
        guard case .lease(.held) = ask() else {
            Issue.record("two owners")
            return
        }
        #expect(machine.apply(.lease(.release(Self.claim("a", 1)))) != nil)
        #expect(ask() == .lease(.granted(token: 4, milliseconds: 5000)))
        #expect(ask() == .lease(.grantedBefore(token: 4)))
    }
}
