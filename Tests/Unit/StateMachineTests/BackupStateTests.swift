import Raft
import Testing

@testable import StateMachine

@Suite struct BackupStateTests {
    private static let hour: UInt64 = 3_600_000

    private static func complete(_ id: UInt64, revision: UInt64 = 1, isScheduled: Bool = true) -> Operation {
        .backup(.complete(id: id, revision: revision, size: 7, location: "s3:ü", isScheduled: isScheduled))
    }

    private static func begin(_ id: UInt64) -> Operation { .backup(.begin(id: id, interval: hour)) }

    @Test func oneScheduledBackupRunsPerInterval() {
        var log = Applied()
        #expect(log.apply(Self.begin(1), at: 1000) == .backup(.done))
        #expect(log.apply(Self.begin(1), at: 1001) == .backup(.done), "a retry")
        #expect(log.apply(Self.begin(2), at: 1002) == .backup(.alreadyRunning))
        log.apply(.backup(.cancel(id: 1)), at: 1003)
        #expect(log.apply(Self.begin(2), at: 2000) == .backup(.done), "the first has failed")
        log.apply(Self.complete(2), at: 9000)
        #expect(log.apply(Self.begin(3), at: Self.hour / 2) == .backup(.notDue))
        #expect(log.apply(.backup(.begin(id: 4, interval: nil)), at: Self.hour / 2) == .backup(.done))
        #expect(log.apply(Self.begin(3), at: Self.hour) == .backup(.done))
    }

    @Test func onlyAScheduledSuccessEndsOverdue() {
        var log = Applied()
        log.apply(Self.begin(1), at: 0)
        log.apply(.backup(.cancel(id: 1)))
        #expect(log.machine.backups.schedule?.isOverdue(at: 2 * Self.hour - 1) == false)
        log.apply(Self.complete(2, isScheduled: false), at: 2 * Self.hour)
        log.apply(Self.begin(3), at: 2 * Self.hour)
        #expect(log.machine.backups.schedule?.isOverdue(at: 2 * Self.hour) == true)
        log.apply(Self.complete(3), at: 2 * Self.hour)
        #expect(log.machine.backups.schedule?.isOverdue(at: 2 * Self.hour) == false)
        log.apply(.backup(.unschedule))
        #expect(log.machine.backups.schedule == nil)
    }

    @Test func aRenewalOutdatesAnExpiryAndNeverWidensAHold() {
        var log = Applied()
        log.apply(.backup(.begin(id: 1, interval: nil)))
        #expect(log.machine.backups.holds.map(\.revisions) == [1...UInt64.max])
        log.apply(.backup(.renew(id: 1, revision: 1)))
        log.apply(.backup(.renew(id: 1, revision: nil)))
        log.apply(.backup(.expire(id: 1, renewedAt: 2)))
        #expect(log.machine.backups.holds.map(\.revisions) == [1...1])
        log.apply(.backup(.expire(id: 1, renewedAt: 3)))
        #expect(log.machine.backups.holds.isEmpty)
    }

    @Test func aShipmentNeverGoesBackAndIsInALargeSnapshotsOutline() throws {
        var log = Applied()
        for _ in 0..<9 { log.put("key") }
        for (chain, through) in [(5, 3), (5, 2), (4, 8), (5, 99)] as [(UInt64, UInt64)] {
            var shipment = Shipment(shipper: 1, host: "h", location: "l", interval: 1000)
            shipment.chain = chain
            shipment.through = through
            log.apply(.backup(.ship(shipment)))
            #expect(log.machine.backups.shipping?.latest.through == 3)
        }
        var (encoder, scanner) = (SnapshotEncoder(log.machine), SnapshotScanner(decodedBytes: 0))
        while let frame = encoder.next() { try scanner.add(frame[...]) }
        #expect(try scanner.finish().backups.shipping?.latest.chain == 5)
    }

    @Test func holdsAreLimited() {
        var log = Applied()
        let outcomes = (0...64).map { log.apply(.backup(.begin(id: $0, interval: nil))) }
        #expect(outcomes.firstIndex(of: .backup(.tooMany)) == 64)
    }

    @Test func aSnapshotKeepsItAndARestoreDoesNot() throws {
        var log = Applied()
        log.apply(Self.begin(1), at: 5)
        log.apply(.backup(.begin(id: 2, interval: nil)), at: 6)
        log.apply(Self.complete(1, revision: 2), at: 7)
        log.apply(Self.complete(9, revision: 1), at: 8)
        #expect(log.machine.backups.last?.revision == 2 && log.machine.backups.last?.startedAt == 5)
        var (encoder, decoder) = (SnapshotEncoder(log.machine), SnapshotDecoder())
        while let bytes = encoder.next() { try decoder.add(bytes[...]) }
        #expect(try decoder.finish().0.backups == log.machine.backups)
        #expect(log.machine.rebased(to: LogPosition(index: 9, term: 2), configuration: .none).backups == BackupState())
    }
}
