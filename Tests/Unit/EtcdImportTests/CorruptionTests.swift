import Etcd
import EtcdImport
import StateMachine
import Testing
import Tiers

@Suite struct CorruptionTests {
    private func reason(_ file: [UInt8]) -> String {
        do {
            _ = try imported(file)
            return "accepted"
        } catch {
            return "\(error)"
        }
    }

    @Test(.slow, arguments: [512, 4096, 65536]) func theNewerValidMetaPageCounts(pageSize: Int) throws {
        var model = EtcdModel.sample
        let older = (transaction: 8 as UInt64, buckets: model.buckets)
        model.write(["last": "1"])
        let newer = (transaction: 9 as UInt64, buckets: model.buckets)
        for (place, versions) in [[newer, older], [older, newer]].enumerated() {
            var file = BoltWriter(pageSize: pageSize).file(versions)
            #expect(try imported(file).state.etcdRevision == model.revision)
            #expect(try !database(file).file.hasDamagedMeta)
            file[place * pageSize + 16] ^= 1
            #expect(try BoltFile.isRecognized { Array(file.dropFirst($0).prefix($1)) })
            #expect(try imported(file).state.etcdRevision == model.revision - 1)
            #expect(try database(file).file.hasDamagedMeta)
            file[(1 - place) * pageSize + 64] ^= 1
            #expect(reason(file).contains("neither meta page"))
        }
    }

    @Test(.slow) func everyTruncationIsRejected() {
        let file = EtcdModel.sample.file
        for size in file.indices { #expect(throws: ImportFailure.self) { try imported(Array(file[..<size])) } }
    }

    /// Data pages have no checksum, so a flipped bit in a key or a value can go unnoticed.
    @Test(.slow) func noFlippedBitLosesARevisionOrALease() throws {
        let intact = EtcdModel.sample.file
        for place in intact.indices where intact[place..<min(place + 32, intact.count)].contains(where: { $0 != 0 }) {
            var file = intact
            file[place] ^= 1 << (place % 8)
            guard let store = try? imported(file) else { continue }
            #expect(store.state.etcdRevision >= 11 && store.leaseCount == 2, "byte \(place)")
        }
    }

    @Test func aCycleIsRejected() throws {
        var file = EtcdModel.sample.file
        let branch = try #require(stride(from: 1024, to: file.count, by: 512).first { file[$0 + 8] == 1 })
        file[branch + 24] = file[branch]
        #expect(reason(file).contains("used twice"))
    }

    @Test(arguments: 1..<10) func aMissingRecordIsRejected(place: Int) {
        var model = EtcdModel.sample
        model.buckets["key"]?.remove(at: place)
        // The last change of a revision leaves no gap, and no later version of this key exposes it.
        #expect(reason(model.file).contains("corrupt") == (place != 9))
    }

    @Test func anotherProgramsDatabaseIsRejected() {
        #expect(reason(BoltWriter().file([(1, ["logs": []])])).contains("no bucket named key"))
    }
}
