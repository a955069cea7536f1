import Bytes
import Etcd
import EtcdImport
import Raft
import StateMachine
import Testing
import Tiers

@Suite struct ImportTests {
    @Test func historyAfterTheCompactionIsKept() throws {
        let model = EtcdModel.sample
        let store = try imported(model.file)
        #expect(store.events == Array(model.events.dropFirst(3)))
        #expect(store.state.etcdRevision == model.revision)
        #expect(store.state.keyspace.compacted == 3)
        #expect(store.state.keyspace.keys(ofLease: -2) == [Array("a".utf8)])
        #expect(store.state.diskFormat == .v7)
        #expect(!store.isHistoryCut)
    }

    @Test func theStateSurvivesASnapshot() throws {
        let source = try imported(EtcdModel.sample.file) { $0.requiresTokens = true }.state
        let position = LogPosition(index: source.lastApplied + 1, term: 2)
        var encoder = SnapshotEncoder(source.rebasedKeepingEtcdHistory(to: position, configuration: .none))
        var decoder = SnapshotDecoder()
        while let bytes = encoder.next() { try decoder.add(bytes[...]) }
        let state = try decoder.finish().0
        #expect(state.etcdRevision == source.etcdRevision)
        #expect(state.keyspace.changeCount == 10)
    }

    @Test func anEmptyStoreIsAtRevisionOne() throws {
        let state = try imported(EtcdModel().file).state
        #expect(state.countsEtcdRevisions && state.etcdRevision == 1 && state.keyspace.oldestStart == 0)
    }

    @Test(arguments: [true, false]) func aCompactedDeleteKeepsItsRevision(isFinished: Bool) throws {
        var model = EtcdModel()
        model.write(["a": "1"])
        model.write(["a": nil])
        model.compact(isFinished: isFinished)
        let state = try imported(model.file).state
        #expect(state.etcdRevision == 3 && state.count == 0)
        // A watcher that starts at 3 would not get the delete.
        #expect(state.keyspace.oldestStart == 4)
    }

    @Test func theEmptyRecordOfEtcdutlsBumpIsNoKey() throws {
        var model = EtcdModel()
        model.write(["a": "1"])
        model.buckets["key"]?.append((EtcdModel.name(1002), []))
        model.buckets["meta"] = [(Array("scheduledCompactRev".utf8), EtcdModel.name(1002))]
        let state = try imported(model.file).state
        #expect(state.etcdRevision == 1002 && state.count == 1)
    }

    @Test func everyBudgetKeepsWholeRevisionsFromTheFloorOn() throws {
        let model = EtcdModel.sample
        let file = model.file
        for budget in stride(from: 0, to: 3000, by: 100) {
            let store = try imported(file) { $0.maximumHistorySize = budget }
            let floor = store.state.keyspace.oldestStart
            #expect(store.events == model.events.filter { $0.kv?.modRevision ?? 0 >= floor })
            #expect(store.state.keyspace.changeCount == store.events.count)
            #expect(store.isHistoryCut && store.events.count * 256 <= budget)
        }
    }

    @Test func aBumpCompactsAllEarlierRevisions() throws {
        let model = EtcdModel.sample
        let keyspace = try imported(model.file) { $0.revisionBump = 1000 }.state.keyspace
        #expect(keyspace.revision == model.revision + 1000)
        #expect(keyspace.oldestStart == keyspace.revision + 1 && keyspace.changeCount == 0)
    }

    @Test func eachLeaseHasItsOwnToken() throws {
        let state = try imported(EtcdModel.sample.file).state
        let leases = [7, -2].compactMap { state.lease(EtcdLease.name($0)) }
        #expect(leases.map(\.milliseconds) == [60_000, 5000])
        #expect(Set(leases.map(\.token)).count == 2)
        #expect(leases.allSatisfy { $0.token <= state.lastApplied })
    }

    @Test func aKeyWithoutItsLeaseIsKeptAndNamed() throws {
        var model = EtcdModel()
        model.write(["a": "1"], lease: 9)
        let store = try imported(model.file)
        #expect(store.orphanedKeys == [Array("a".utf8)] && store.events == model.events)
    }

    @Test(.slow) func allObstaclesAreNamed() throws {
        let longest = String(repeating: "k", count: ImportedState.maximumKeyCount)
        var model = EtcdModel()
        model.write([longest: "", longest + "a": "", longest + "b": "", "large": String(repeating: "v", count: 9000)])
        model.write([longest + "b": nil])
        model.grant(1, seconds: 0)
        model.grant(2, seconds: 1)
        for number in 0...EtcdLease.maximumKeys { model.write(["\(number)": ""], lease: 2) }
        let expected: [ImportObstacle] = [
            .longKey(Array((longest + "a").utf8), revision: nil), .largeValue(key: Array("large".utf8), size: 9005),
            .longKey(Array((longest + "b").utf8), revision: 3), .leaseTTL(id: 1, seconds: 0),
            .crowdedLease(id: 2, keyCount: EtcdLease.maximumKeys + 1),
        ]
        #expect(throws: ImportFailure.obstacles(expected)) { try imported(model.file) { $0.maximumPairSize = 9004 } }
    }

    @Test func aStateBeyondTheLimitIsRejected() throws {
        let file = EtcdModel.sample.file
        let size = try imported(file).state.contentBytes
        #expect(throws: ImportFailure.obstacles([.largeState(size: size)])) {
            try imported(file) { $0.maximumStateSize = size - 1 }
        }
    }

    @Test func authenticationAndAlarmsAreRead() throws {
        var model = EtcdModel()
        model.buckets["auth"] = [(Array("authEnabled".utf8), [0]), (Array("authRevision".utf8), [1])]
        #expect(try !database(model.file).isAuthenticationEnabled)
        model.buckets["auth"]?[0].value = [1]
        model.buckets["alarm"] = [(protobuf([1: 5, 2: 2]), [])]
        let found = try database(model.file)
        #expect(found.isAuthenticationEnabled && found.hasCorruptionAlarm && !found.hasSpaceAlarm)
    }

    @Test func writesThatOnlyTheWALHasAreCounted() {
        func frame(_ type: Int, _ data: [UInt8]) -> [UInt8] {
            let record = protobuf([1: type, 2: 0, 3: data])
            var writer = ByteWriter()
            writer.append(UInt64(record.count) | UInt64(0x80 | -record.count & 7) << 56)
            writer.append(bytes: record)
            writer.pad(toMultipleOf: 8)
            return writer.bytes
        }
        func entry(_ index: Int, field: UInt64) -> [UInt8] {
            frame(2, protobuf([1: 0, 2: 1, 3: index, 4: protobuf([field: [1] as [UInt8]])]))
        }
        var log = WriteAheadLog(after: 5)
        log.add(file: entry(5, field: 4) + entry(6, field: 7) + entry(7, field: 6) + entry(8, field: 4))
        log.add(file: frame(3, protobuf([3: 6])) + [UInt8](repeating: 0, count: 64))
        #expect(log.missingWriteCount == 2 && !log.hasCommittedWrites)
        log.add(file: entry(8, field: 7) + frame(3, protobuf([3: 8])) + entry(9, field: 4).dropLast(9))
        #expect(log.missingWriteCount == 1 && log.hasCommittedWrites)
    }
}
