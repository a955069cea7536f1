import Raft
import Testing

@testable import StateMachine

/// What changes once the log tells that all members know it.
@Suite struct UpgradeTests {
    private static let key = IdempotencyKey(scope: [1], fingerprint: 7)

    private static func granted(_ log: inout Applied) -> LeaseClaim {
        let grant = Operation.lease(.grant(name: [0x61], owner: [0x77], value: [], milliseconds: 5000))
        guard case .lease(.granted(let token, _)) = log.apply(grant) else { preconditionFailure("it is free") }
        return LeaseClaim(name: [0x61], token: token)
    }

    private static func put(under claim: LeaseClaim, ends: Bool = false) -> Operation {
        .underLease(claim, ends: ends, .put(key: [0x6B], value: [], condition: .none))
    }

    /// The next holder repeats what the last one has not done any more.
    @Test(arguments: [false, true])
    func aLostLeaseIsNotKeptForWhoeverRepeats(isUpgraded: Bool) {
        var log = Applied()
        if isUpgraded { #expect(log.apply(.upgrade(to: .v6)) == .noted) }
        let lost = LeaseClaim(name: [0x61], token: 1)
        #expect(log.apply(Self.put(under: lost), key: Self.key) == .leaseLost)
        let next = Self.granted(&log)
        let revision = log.machine.lastApplied + 1
        let expected = isUpgraded ? Outcome.put(revision: revision, created: true) : .leaseLost
        #expect(log.apply(Self.put(under: next), key: Self.key) == expected)
        #expect(log.apply(Self.put(under: next), key: Self.key) == expected)
    }

    @Test func whoRepeatsALastWriteEndsHisOwnLease() {
        var log = Applied()
        log.apply(.upgrade(to: .v6))
        let first = log.apply(Self.put(under: Self.granted(&log), ends: true), key: Self.key)
        #expect(log.machine.lease([0x61]) == nil)
        #expect(log.apply(Self.put(under: Self.granted(&log), ends: true), key: Self.key) == first)
        #expect(log.machine.lease([0x61]) == nil)
    }

    @Test func aSnapshotKnowsIt() throws {
        var log = Applied()
        log.put("k", "v")
        let before = log.machine.hash
        log.apply(.upgrade(to: .v6))
        #expect(log.machine.hash != before)
        var (encoder, decoder) = (SnapshotEncoder(log.machine), SnapshotDecoder())
        while let bytes = encoder.next() { try decoder.add(bytes[...]) }
        #expect(try decoder.finish().0.diskFormat == .v6)
    }
}
