import Bytes
import Raft

/// The bodies of a ping and its response:
///
///       16 Ping  transfer (1): 0 none, 1 by an operator, 2 for placement, plus 64 with readers, plus 128 if padded;
///                the sender's member number (4); the padding, a byte string that is not empty
///     0x90 Ping  flags (1): 1 can lead, 2 congested, 4 leaderless, 8 reaches a majority, 16 reports links;
///                priority (4); with flag 8, the round trip in microseconds (4); with flag 16, a `LinkReport` other
///                than the default: three Booleans (1 each) and two counts (4 each)
extension PeerCodec {
    private enum ConditionFlags {
        static let canLead: UInt8 = 1
        static let congested: UInt8 = 2
        static let leaderless: UInt8 = 4
        static let reachesQuorum: UInt8 = 8
        static let reportsLinks: UInt8 = 16
        static let all: UInt8 = 31
    }

    private static let readersFlag: UInt8 = 64
    private static let paddedFlag: UInt8 = 128

    static func append(_ ping: Ping, to writer: inout ByteWriter) {
        writer.append(
            ping.transfer.rawValue | (ping.hasReaders ? readersFlag : 0) | (ping.padding.isEmpty ? 0 : paddedFlag))
        writer.append(ping.member)
        if !ping.padding.isEmpty { writer.appendLengthPrefixed(ping.padding) }
    }

    static func readPing(from reader: inout FieldReader) throws(Failure) -> Ping {
        let code: UInt8 = try reader.byte("transfer")
        guard let transfer = Ping.Handover(rawValue: code & ~(paddedFlag | readersFlag)) else {
            throw .malformed("transfer: \(code) is unknown")
        }
        let member = try reader.uint32("member")
        let hasReaders = code & readersFlag != 0
        guard code & paddedFlag != 0 else { return Ping(transfer: transfer, member: member, hasReaders: hasReaders) }
        let padding = try reader.bytes("padding")
        guard !padding.isEmpty else { throw .malformed("padding: it is empty") }
        return Ping(transfer: transfer, member: member, padding: padding, hasReaders: hasReaders)
    }

    static func append(_ condition: MemberCondition, to writer: inout ByteWriter) {
        var flags: UInt8 = condition.canLead ? ConditionFlags.canLead : 0
        if condition.isCongested { flags |= ConditionFlags.congested }
        if condition.isLeaderless { flags |= ConditionFlags.leaderless }
        if condition.quorumRoundTripMicroseconds != nil { flags |= ConditionFlags.reachesQuorum }
        let links = condition.links
        if links != LinkReport() { flags |= ConditionFlags.reportsLinks }
        writer.append(flags)
        writer.append(condition.priority)
        if let roundTrip = condition.quorumRoundTripMicroseconds { writer.append(roundTrip) }
        guard links != LinkReport() else { return }
        for flag in [links.requestsChecks, links.reachesRequester, links.hasWorkingDisk] { writer.append(flag) }
        for count in [links.unreachedVoters, links.unverifiedVoters] { writer.append(count) }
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
        guard flags & ConditionFlags.reportsLinks != 0 else { return condition }
        condition.links.requestsChecks = try reader.boolean("requests checks")
        condition.links.reachesRequester = try reader.boolean("reaches the requester")
        condition.links.hasWorkingDisk = try reader.boolean("has a working disk")
        condition.links.unreachedVoters = try reader.uint32("unreached voters")
        condition.links.unverifiedVoters = try reader.uint32("unverified voters")
        guard condition.links != LinkReport() else { throw .malformed("link report: it is the default") }
        return condition
    }
}
