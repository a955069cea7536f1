import Bytes
import Raft
import Testing

@testable import StateMachine

@Suite struct KeyClockTests {
    private var state = StateMachine()

    private mutating func put(_ key: UInt8) -> LeaseClaim {
        state.run(.expiring(.after(milliseconds: 86_400_000), .put(key: [key], value: [], condition: .none)))
        return LeaseClaim(name: Lease.name(ofKey: [key]), token: state.lastApplied)
    }

    private mutating func tick(_ milliseconds: UInt64, term: Term = 1) {
        state.run(.keyClock(.tick(milliseconds: milliseconds, term: term)))
    }

    @Test mutating func aTTLCountsFromTheFirstTickAfterItsWriteOrRenewal() throws {
        let (first, renewed) = (put(0x61), put(0x62))
        tick(9000)
        tick(100)
        let second = put(0x63)
        state.run(.keyClock(.renew([renewed, LeaseClaim(name: first.name, token: 77)])))
        tick(20)
        tick(3)
        tick(50_000, term: 2)
        for copy in [state, try state.restored()] {
            #expect([first, renewed, second].map(copy.elapsed(of:)) == [123, 3, 3])
        }
    }

    /// Transactions write keys, which are renewed, replaced and released, across the upgrade and snapshots.
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    mutating func aRenewalCountsForAllKeysOfItsTransaction(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var tokens: [UInt8: UInt64] = [:]
        var (now, starts): (UInt64, [UInt64: UInt64]) = (0, [:])
        func claim(_ key: UInt8) -> LeaseClaim { LeaseClaim(name: Lease.name(ofKey: [key]), token: tokens[key] ?? 0) }
        state.run(.upgrade(to: .v10))
        for step in 0..<150 {
            if step == 30 { state.run(.upgrade(to: .v11)) }
            let keys = (0x61...0x68 as ClosedRange<UInt8>).shuffled(using: &random).prefix(
                .random(in: 1...4, using: &random))
            switch Int.random(in: 0..<4, using: &random) {
            // Format 10 forgets a renewal with its lease.
            case 0 where step >= 30 || step < 10:
                let puts = Transaction(compare: [], then: keys.map { .put(key: [$0], value: []) }, otherwise: [])
                state.run(.expiring(.after(milliseconds: 86_400_000), .transaction(puts)))
                for key in keys { tokens[key] = state.lastApplied }
                starts[state.lastApplied] = now + 10
            case 1 where step >= 30:
                state.run(.lease(.release(claim(keys[0]))))
                tokens[keys[0]] = nil
            case 2 where step >= 10:
                state.run(.keyClock(.renew([claim(keys[0])])))
                if let token = tokens[keys[0]] { starts[token] = now + 10 }
            default: state = try state.restored()
            }
            tick(10)
            now += 10
            for (key, token) in tokens where step >= 30 {
                #expect(state.elapsed(of: claim(key)) == now - (starts[token] ?? 0), "seed \(seed), step \(step)")
            }
        }
        for key in tokens.keys { state.run(.lease(.release(claim(key)))) }
        #expect(state.leases.keyClock.renewalCount == 0, "seed \(seed)")
    }

    @Test mutating func itForgetsWhatNoKeyNeeds() throws {
        let (old, renewed) = (put(0x61), put(0x62))
        state.run(.keyClock(.renew([renewed])))
        state.run(.lease(.release(renewed)))
        for _ in 0..<100 { tick(3_600_000) }
        #expect(state.elapsed(of: old) > 86_400_000 && state.leases.keyClock.bytes <= 16 * 26)
        #expect(try state.restored().hash == state.hash)
    }
}
