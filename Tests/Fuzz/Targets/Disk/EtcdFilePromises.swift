import EtcdImport
import Raft
import StateMachine

/// The promises of the readers of etcd's files.
enum EtcdFilePromises {
    /// A database is rejected with an `ImportFailure`, or becomes a state that a node can load.
    static func checkDatabase(_ bytes: [UInt8]) throws {
        var log: WriteAheadLog = WriteAheadLog(after: 1)
        log.add(file: bytes)
        try promise(log.missingWriteCount <= bytes.count / 8, "the WAL has more writes than frames")
        for file in [bytes, sealed(bytes)] {
            do {
                try checkImport(of: file)
            } catch is ImportFailure {
                continue
            }
        }
    }

    private static func checkImport(of file: [UInt8]) throws {
        var bytesRead: Int = 0
        let bolt: BoltFile = try BoltFile(size: file.count) { offset, count in
            bytesRead += count
            try promise(bytesRead <= 16 * file.count + 1024, "a small file causes many reads")
            return Array(file.dropFirst(offset).prefix(count))
        }
        var settings: ImportSettings = ImportSettings()
        settings.maximumHistorySize = 2000
        let state: StateMachine = try ImportedStore(try EtcdDatabase(bolt), settings: settings).state
        let position: LogPosition = LogPosition(index: state.lastApplied + 1, term: 2)
        var encoder: SnapshotEncoder = SnapshotEncoder(
            state.rebasedKeepingEtcdHistory(to: position, configuration: .none))
        var decoder: SnapshotDecoder = SnapshotDecoder()
        while let frame = encoder.next() { try decoder.add(frame[...]) }
        let loaded: Keyspace = try decoder.finish().0.keyspace
        try promiseEqual(loaded.revision, state.etcdRevision, "the revision has changed")
        var last: Int64 = max(loaded.eventFloor - 1, 1)
        loaded.forEachChange(from: 0) { _, revision in
            if revision == last + 1 { last = revision }
            return true
        }
        try promiseEqual(last, loaded.revision, "the history has a gap")
    }

    /// The file with a valid checksum in its first meta page, so that mutations of that page count.
    private static func sealed(_ bytes: [UInt8]) -> [UInt8] {
        guard bytes.count >= 80 else { return bytes }
        let hash: UInt64 = bytes[16..<72].reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        var file: [UInt8] = bytes
        for place in 0..<8 { file[72 + place] = UInt8(truncatingIfNeeded: hash >> (8 * place)) }
        return file
    }
}
