import Backups
import DataFiles
import Raft
import StateMachine
import TLS

/// A cluster whose heaps each consist of one chunk, named by a number.
final class Source {
    private(set) var state = StateMachine()
    private(set) var entries: [LogEntry] = []
    /// The leader's time.
    var time: UInt64 = 1
    let instance: InstanceID
    /// The state before `entries`.
    private(set) var base = StateMachine()

    init(cluster: UInt64 = 1, succeeding past: StateMachine? = nil) {
        instance = InstanceID(high: cluster << 60, low: 1 + cluster >> 4)
        let member = Member(number: 1, nodeID: "n1", address: "n:1", instance: instance, isLearner: false)
        let configuration = Configuration(clusterID: instance, members: [member])
        if let past {
            base = past.rebased(to: LogPosition(index: past.lastApplied + 1000, term: 1), configuration: configuration)
            state = base
        } else {
            append(LogEntry(term: 1, index: 1, kind: .configuration, payload: ConfigurationCodec.encode(configuration)))
        }
    }

    init(copying other: Source) {
        state = other.state
        entries = other.entries
        time = other.time
        instance = other.instance
        base = other.base
    }

    static func bytes(_ number: UInt8) -> [UInt8] { Array(repeating: number, count: 10 + Int(number)) }

    static func chunk(_ number: UInt8) -> Chunk {
        guard let id = Chunk.ID(bytes: SHA256.digest(bytes(number))) else {
            preconditionFailure("a digest has 32 bytes")
        }
        return Chunk(id: id, size: bytes(number).count)
    }

    /// Replaces all heaps.
    func set(_ numbers: [UInt8]) {
        for (heap, _) in state.contents.all { apply(.contents(.delete(heap: heap, .none))) }
        for (place, number) in numbers.enumerated() {
            let manifest = Manifest(chunks: [Source.chunk(number)])
            apply(.contents(.put(heap: Array("h\(place)".utf8), manifest, .none, .init(holders: [instance]))))
        }
        apply(.put(key: [0x6B], value: numbers, condition: .none))
    }

    var snapshot: [UInt8] {
        var encoder = SnapshotEncoder(state)
        var bytes: [UInt8] = []
        while let frame = encoder.next() { bytes += frame }
        return bytes
    }

    @discardableResult
    func backUp(_ numbers: [UInt8], to repository: Repository, time: UInt64 = 1000, lost: [UInt8] = []) throws -> (
        manifest: BackupManifest, uploadedBytes: UInt64
    ) {
        try repository.backUp { sink in
            set(numbers)
            let receiver = try SnapshotReceiver(sink)
            try receiver.add(snapshot)
            return try receiver.finish(time: time)
        } fetch: { chunks, body in
            for chunk in chunks {
                let number = UInt8(chunk.size - 10)
                try body(chunk, lost.contains(number) ? nil : Source.bytes(number))
            }
        }
    }

    func apply(_ operation: Operation) {
        let payload = Command.payload(timestamp: time, mayFall: true, commandBytes: Command(operation).encode())
        append(LogEntry(term: 1, index: state.lastApplied + 1, kind: .command, payload: payload))
    }

    func state(at revision: LogIndex) -> StateMachine {
        var past = base
        for entry in entries where entry.index <= revision { past.apply(entry) }
        return past
    }

    /// As if all disks were put back from an image.
    func rollBack(to revision: LogIndex) {
        state = state(at: revision)
        entries.removeAll { $0.index > revision }
    }

    private func append(_ entry: LogEntry) {
        entries.append(entry)
        state.apply(entry)
    }
}

extension Repository {
    @discardableResult
    func prune(keeping count: Int?, days: Int? = nil, now: UInt64 = 1000) throws -> PruneResult {
        try prune(Retention(count: count, days: days), of: BackupSelection(), now: now)
    }

    var damage: [String] { get throws { try verify(BackupSelection()).backups.flatMap(\.damage).map(\.description) } }
}
