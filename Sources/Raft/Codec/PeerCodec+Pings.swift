import Bytes

/// The bodies of a ping and its response:
///
///       16 Ping  transfer (1): 0 none, 1 by an operator, 2 for placement; the sender's member number (4)
///     0x90 Ping  flags (1): 1 can lead, 2 congested, 4 leaderless, 8 reaches a majority; priority (4); with flag 8, the
///                round trip in microseconds (4)
extension PeerCodec {
    private enum ConditionFlags {
        static let canLead: UInt8 = 1
        static let congested: UInt8 = 2
        static let leaderless: UInt8 = 4
        static let reachesQuorum: UInt8 = 8
        static let all: UInt8 = 15
    }

    static func append(_ ping: Ping, to writer: inout ByteWriter) {
        writer.append(ping.transfer.rawValue)
        writer.append(ping.member)
    }

    static func readPing(from reader: inout FieldReader) throws(Failure) -> Ping {
        let code: UInt8 = try reader.byte("transfer")
        guard let transfer = Ping.Handover(rawValue: code) else { throw .malformed("transfer: \(code) is unknown") }
        return Ping(transfer: transfer, member: try reader.uint32("member"))
    }

    static func append(_ condition: MemberCondition, to writer: inout ByteWriter) {
        var flags: UInt8 = condition.canLead ? ConditionFlags.canLead : 0
        if condition.isCongested { flags |= ConditionFlags.congested }
        if condition.isLeaderless { flags |= ConditionFlags.leaderless }
        if condition.quorumRoundTripMicroseconds != nil { flags |= ConditionFlags.reachesQuorum }
        writer.append(flags)
        writer.append(condition.priority)
        if let roundTrip = condition.quorumRoundTripMicroseconds { writer.append(roundTrip) }
    }

    static func readCondition(from reader: inout FieldReader) throws(Failure) -> MemberCondition {
        let flags: UInt8 = try reader.flags("condition flags", known: ConditionFlags.all)
        var condition: MemberCondition = MemberCondition()
        condition.canLead = flags & ConditionFlags.canLead != 0
        condition.isCongested = flags & ConditionFlags.congested != 0
        condition.isLeaderless = flags & ConditionFlags.leaderless != 0
        condition.priority = try reader.uint32("priority")
        if flags & ConditionFlags.reachesQuorum != 0 {
            condition.quorumRoundTripMicroseconds = try reader.uint32("round trip")
        }
        return condition
    }
}
