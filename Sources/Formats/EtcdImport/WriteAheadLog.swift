// A file of etcd's write-ahead log is a sequence of frames, followed by zeros. A frame is a little-endian u64 (the size
// in the low 56 bits, the padding in the next 3), a record and the padding.
//
//     record       1: type (2: entry, 3: hard state), 3: data
//     entry        1: type (0: request), 3: index, 4: InternalRaftRequest
//     hard state   3: commit index

/// Finds the writes that a member's WAL has and its database lacks. etcd flushes the database every 100 ms and when it
/// stops, so a member that was killed can have some. Nothing is imported from the WAL.
public struct WriteAheadLog {
    /// The fields of `InternalRaftRequest` for put, delete, transaction, lease grant and lease revoke.
    private static let writeFields: Set<UInt64> = [4, 5, 6, 8, 9]

    private let appliedIndex: UInt64
    private var commitIndex: UInt64 = 0
    /// The indexes of the writes after `appliedIndex`, ascending.
    private var writes: [UInt64] = []

    public init(after appliedIndex: UInt64) { self.appliedIndex = appliedIndex }

    public var missingWriteCount: Int { writes.count }
    /// True if the WAL marks one of them as committed. That mark lags, so others may have been acknowledged too.
    public var hasCommittedWrites: Bool { writes.first.map { $0 <= commitIndex } ?? false }

    /// Reads the next file, up to its first invalid frame: a crash can leave a torn one.
    public mutating func add(file: [UInt8]) {
        var rest: ArraySlice<UInt8> = file[...]
        while rest.count >= 8 {
            let size: Int = Int(rest.littleEndian(at: 0, size: 7))
            let padding: Int = Int(rest.littleEndian(at: 7, size: 1) & 7)
            // discarded: an invalid record is the end of the file
            guard size > 0, size <= rest.count - 8, (try? add(record: rest.dropFirst(8).prefix(size))) != nil else {
                return
            }
            rest = rest.dropFirst(8 + size + padding)
        }
    }

    private mutating func add(record: ArraySlice<UInt8>) throws(ImportFailure) {
        var type: Int64 = 0
        var data: ArraySlice<UInt8> = []
        try record.forEachField(of: "a record") { field, number, bytes in
            if field == 1 { type = number }
            if field == 3 { data = bytes }
        }
        guard type == 2 || type == 3 else { return }
        var index: UInt64 = 0
        var isRequest: Bool = true
        var request: ArraySlice<UInt8> = []
        try data.forEachField(of: "an entry") { field, number, bytes in
            if field == 1 { isRequest = number == 0 }
            if field == 3 { index = UInt64(bitPattern: number) }
            if field == 4 { request = bytes }
        }
        guard type == 2 else { return commitIndex = index }
        // An entry replaces all earlier ones from its index on.
        while let last = writes.last, last >= index { writes.removeLast() }
        guard isRequest, index > appliedIndex else { return }
        var isWrite: Bool = false
        var isVersion2: Bool = false
        try request.forEachField(of: "a request") { field, _, bytes in
            if Self.writeFields.contains(field) { isWrite = true }
            // A request of the v2 API has its method here.
            if field == 2, !bytes.isEmpty { isVersion2 = true }
        }
        if isWrite, !isVersion2 { writes.append(index) }
    }
}
