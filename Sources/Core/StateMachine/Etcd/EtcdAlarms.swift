import Bytes
import Etcd

/// The alarms that an operator has raised by hand. While there is one, etcd's clients may delete and not add.
struct EtcdAlarms: Sendable {
    private static let maximumCount = 64

    private(set) var all: [AlarmMember] = []

    /// - Returns: the alarm, if it is raised now or was until now.
    mutating func perform(_ request: AlarmRequest) throws(EtcdError) -> [AlarmMember] {
        let alarm = AlarmMember.with { ($0.memberID, $0.alarm) = (request.memberID, request.alarm) }
        guard request.action == .activate else { return all.firstIndex(of: alarm).map { [all.remove(at: $0)] } ?? [] }
        guard alarm.alarm == .noSpace else {
            throw EtcdError(.unimplemented, "only NOSPACE can be raised by hand: raftd finds corruption itself")
        }
        guard !all.contains(alarm) else { return [alarm] }
        guard all.count < Self.maximumCount else { throw .tooManyRequests }
        all.append(alarm)
        return [alarm]
    }

    var hash: StateHash {
        all.reduce(.zero) { sum, alarm in
            var hasher = ElementHasher(.alarm)
            hasher.add(alarm.memberID)
            return sum + hasher.finish()
        }
    }

    /// An item of a snapshot is the id of a member, u64.
    func encode(into writer: inout ByteWriter) {
        for alarm in all { writer.append(alarm.memberID) }
    }

    mutating func restore(from reader: inout ByteReader) throws(ByteReader.Failure) {
        let id = try reader.readUInt64()
        all.append(.with { ($0.memberID, $0.alarm) = (id, .noSpace) })
    }
}
