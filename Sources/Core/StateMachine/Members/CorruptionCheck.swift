import Bytes
public import Raft

/// The hash that a member has reported of its state.
public struct HashReport: Sendable, Equatable {
    /// The bytes that it takes.
    static let byteCount = 44

    public let instance: InstanceID
    /// The index of the ``Operation/compareHashes`` entry that the hash belongs to.
    public let index: LogIndex
    /// The ``StateHash/version`` of the member's program.
    public let version: UInt32
    public let hash: StateHash

    public init(instance: InstanceID, index: LogIndex, version: UInt32 = StateHash.version, hash: StateHash) {
        self.instance = instance
        self.index = index
        self.version = version
        self.hash = hash
    }

    /// Tells whether both are of the same version, and differ.
    func differs(from other: HashReport) -> Bool { version == other.version && hash != other.hash }
}

/// The last comparison of the members' states, and the verdict. Part of the replicated state: every node knows whose state is corrupt.
///
/// An entry begins it: every member notes its hash there, and reports it with an entry of its own. The hash that a majority of the voters
/// has is the right one; two members at least must agree, since one alone proves nothing against another. A member with another hash is
/// corrupt for as long as that instance is a member: its state is not served again. Without a majority there is only an alarm.
public struct CorruptionCheck: Sendable, Equatable {
    /// The index of the entry that began it; 0 before the first.
    public private(set) var index: LogIndex = 0
    /// The reports of the members, one each, ascending by instance.
    public private(set) var reports: [HashReport] = []
    /// The comparison in which members differed last; 0 once a later one has found all of them equal.
    public private(set) var mismatchIndex: LogIndex = 0
    /// Members whose states differ from what the majority has, ascending.
    public private(set) var corruptMembers: [InstanceID] = []

    init() {}

    init(index: LogIndex, reports: [HashReport], mismatchIndex: LogIndex, corruptMembers: [InstanceID]) {
        self.index = index
        self.reports = reports
        self.mismatchIndex = mismatchIndex
        self.corruptMembers = corruptMembers
    }

    /// `true` when the state of a member is not like the others.
    public var isMismatch: Bool { mismatchIndex > 0 || !corruptMembers.isEmpty }

    /// The report of an instance.
    public func report(of instance: InstanceID) -> HashReport? { reports.first { $0.instance == instance } }

    /// A new comparison begins with the entry at `index`.
    mutating func begin(at index: LogIndex) {
        self.index = index
        reports = []
    }

    /// Takes the first report of a member about this comparison, and judges.
    mutating func add(_ report: HashReport, from configuration: Configuration) {
        guard index > 0, report.index == index, configuration.isMember(report.instance) else { return }
        let place = reports.firstIndex { $0.instance >= report.instance } ?? reports.count
        guard place == reports.count || reports[place].instance != report.instance else { return }
        reports.insert(report, at: place)
        judge(configuration)
    }

    /// Forgets who has left.
    mutating func keepMembers(of configuration: Configuration) {
        reports.removeAll { configuration.member(of: $0.instance) == nil }
        corruptMembers.removeAll { configuration.member(of: $0) == nil }
    }

    private mutating func judge(_ configuration: Configuration) {
        if reports.contains(where: { report in reports.contains { $0.differs(from: report) } }) {
            mismatchIndex = index
        } else if isComplete(configuration) {
            mismatchIndex = 0
        }
        guard let right = reports.first(where: { isRight($0, configuration) }) else { return }
        for report in reports where report.differs(from: right) { markCorrupt(report.instance) }
    }

    private func isComplete(_ configuration: Configuration) -> Bool {
        configuration.members.compactMap(\.instance).allSatisfy { report(of: $0) != nil }
    }

    private func isRight(_ report: HashReport, _ configuration: Configuration) -> Bool {
        let agreeing = reports.filter { $0.version == report.version && $0.hash == report.hash }
        return agreeing.count >= 2
            && agreeing.count { configuration.isVoter($0.instance) } >= configuration.quorum
    }

    private mutating func markCorrupt(_ instance: InstanceID) {
        let place = corruptMembers.firstIndex { $0 >= instance } ?? corruptMembers.count
        if place == corruptMembers.count || corruptMembers[place] != instance {
            corruptMembers.insert(instance, at: place)
        }
    }
}

// The bytes of a report and of a comparison. Integers are little-endian; a count is a varint.
//
//     report
//       instance       2 × u64   high, low
//       index          u64
//       version        u32
//       hash           2 × u64   high, low
//
//     comparison
//       index          u64
//       mismatch index u64
//       n, n × report            ascending by instance
//       n, n × instance          the corrupt members, ascending
extension HashReport: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(instance)
        writer.append(index)
        writer.append(version)
        writer.append(hash.high)
        writer.append(hash.low)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        instance = try reader.readRandomID()
        index = try reader.readUInt64()
        version = try reader.readUInt32()
        hash = StateHash(high: try reader.readUInt64(), low: try reader.readUInt64())
    }
}

extension CorruptionCheck {
    func encode(into writer: inout ByteWriter) {
        writer.append(index)
        writer.append(mismatchIndex)
        writer.appendVarint(UInt64(reports.count))
        for report in reports { report.encode(into: &writer) }
        writer.appendVarint(UInt64(corruptMembers.count))
        for instance in corruptMembers { writer.append(instance) }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let index = try reader.readUInt64()
        let mismatchIndex = try reader.readUInt64()
        var reports: [HashReport] = []
        for _ in 0..<(try reader.readCount(minimumSize: HashReport.byteCount)) {
            let report = try HashReport(reading: &reader)
            guard report.index == index, reports.last.map({ $0.instance < report.instance }) ?? true else {
                throw .malformed("the report of \(report.instance) is out of order, or of another comparison")
            }
            reports.append(report)
        }
        var corruptMembers: [InstanceID] = []
        for _ in 0..<(try reader.readCount(minimumSize: 16)) {
            let instance = try reader.readRandomID()
            guard corruptMembers.last.map({ $0 < instance }) ?? true else {
                throw .malformed("the conviction of \(instance) is out of order")
            }
            corruptMembers.append(instance)
        }
        guard mismatchIndex <= index else {
            throw .malformed("the comparison at \(index) knows of one at \(mismatchIndex)")
        }
        self.init(index: index, reports: reports, mismatchIndex: mismatchIndex, corruptMembers: corruptMembers)
    }
}
