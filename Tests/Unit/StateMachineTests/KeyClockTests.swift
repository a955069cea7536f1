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

    @Test mutating func itForgetsWhatNoKeyNeeds() throws {
        let (old, renewed) = (put(0x61), put(0x62))
        state.run(.keyClock(.renew([renewed])))
        state.run(.lease(.release(renewed)))
        for _ in 0..<100 { tick(3_600_000) }
        #expect(state.elapsed(of: old) > 86_400_000 && state.leases.keyClock.bytes <= 16 * 26)
        #expect(try state.restored().hash == state.hash)
    }
}
