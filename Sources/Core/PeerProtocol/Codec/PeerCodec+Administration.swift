import Bytes
import Raft

/// The bodies that carry what an operator asked of another node than the leader:
///
///     0x09 Administer  1 join, node id (text), address (text), learner (1); or 2 leave, node id; or 3 transfer, node id;
///                      or 4 replace, node id, instance (16); 5 and 6 are 2 and 4 that may lose copies of contents;
///                      or 7 leave, node id, member number (4), may lose copies (1)
///     0x89 its answer  0 done; or an ``AdminRefusal/Code`` (1), message (text)
extension PeerCodec {
    private enum Tag: UInt8 {
        case join = 1
        case leave = 2
        case transfer = 3
        case replace = 4
        case leaveLosingCopies = 5
        case replaceLosingCopies = 6
        case leaveByNumber = 7
    }

    private static let done: UInt8 = 0

    static func append(_ request: AdminRequest, to writer: inout ByteWriter) {
        switch request {
        case .join(let nodeID, let address, let asLearner):
            writer.append(Tag.join.rawValue)
            writer.append(text: nodeID, maximum: Member.maximumNodeIDSize)
            writer.append(text: address, maximum: Member.maximumAddressSize)
            writer.append(asLearner)
        case .leave(let nodeID, let member?, let losesCopies):
            writer.append(Tag.leaveByNumber.rawValue)
            writer.append(text: nodeID, maximum: Member.maximumNodeIDSize)
            writer.append(member)
            writer.append(losesCopies)
        case .leave(let nodeID, nil, let losesCopies):
            writer.append((losesCopies ? Tag.leaveLosingCopies : .leave).rawValue)
            writer.append(text: nodeID, maximum: Member.maximumNodeIDSize)
        case .transfer(let nodeID):
            writer.append(Tag.transfer.rawValue)
            writer.append(text: nodeID, maximum: Member.maximumNodeIDSize)
        case .replace(let nodeID, let instance, let losesCopies):
            writer.append((losesCopies ? Tag.replaceLosingCopies : .replace).rawValue)
            writer.append(text: nodeID, maximum: Member.maximumNodeIDSize)
            writer.append(instance)
        }
    }

    static func readAdminRequest(from reader: inout FieldReader) throws(Failure) -> AdminRequest {
        let tag = try reader.byte("admin request")
        guard let tag = Tag(rawValue: tag) else { throw .malformed("admin request: \(tag) is unknown") }
        let nodeID = try reader.text("node id", maximum: Member.maximumNodeIDSize)
        switch tag {
        case .join:
            let address = try reader.text("address", maximum: Member.maximumAddressSize)
            return .join(nodeID: nodeID, address: address, asLearner: try reader.boolean("learner"))
        case .leave, .leaveLosingCopies: return .leave(nodeID: nodeID, losesCopies: tag != .leave)
        case .leaveByNumber:
            let member = try reader.uint32("member")
            return .leave(nodeID: nodeID, member: member, losesCopies: try reader.boolean("loses copies"))
        case .transfer: return .transfer(to: nodeID)
        case .replace, .replaceLosingCopies:
            return .replace(nodeID: nodeID, instance: try reader.randomID("instance"), losesCopies: tag != .replace)
        }
    }

    static func append(_ response: AdminResponse, to writer: inout ByteWriter) {
        switch response {
        case .done: writer.append(done)
        case .refused(let refusal):
            writer.append(refusal.code.rawValue)
            writer.append(reason: refusal.message)
        }
    }

    static func readAdminResponse(from reader: inout FieldReader) throws(Failure) -> AdminResponse {
        let code = try reader.byte("admin result")
        if code == done { return .done }
        guard let code = AdminRefusal.Code(rawValue: code) else { throw .malformed("admin result: \(code) is unknown") }
        return .refused(AdminRefusal(code: code, message: try reader.text("message", maximum: maximumReasonSize)))
    }
}

extension ByteWriter {
    /// Appends diagnostic text of any length. Decoders accept 1 to ``PeerCodec/maximumReasonSize`` bytes.
    mutating func append(reason: String) {
        let clipped = Printable.clipped(reason, toBytes: PeerCodec.maximumReasonSize)
        appendLengthPrefixed(clipped.isEmpty ? "no reason given" : clipped)
    }
}
