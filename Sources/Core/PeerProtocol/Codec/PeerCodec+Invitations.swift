import Bytes
import Raft

/// The bodies of an invitation, of a request to suspend, and of the response to either:
///
///       15 Invite  address (text), recipient's term (8), is member (1)
///       17 Suspend is a claim (1); if so, is certain (1) and the members, as peers
///     0x8F Invite  accepted (1), then the reason (text) if it was not
extension PeerCodec {
    static func append(_ invitation: Invitation, to writer: inout ByteWriter) {
        writer.append(text: invitation.address, maximum: Member.maximumAddressSize)
        writer.append(invitation.recipientTerm)
        writer.append(invitation.isMember)
    }

    static func readInvitation(from reader: inout FieldReader) throws(Failure) -> Invitation {
        let address = try reader.text("address", maximum: Member.maximumAddressSize)
        let term = try reader.uint64("recipient's term")
        return Invitation(address: address, recipientTerm: term, isMember: try reader.boolean("member"))
    }

    static func append(_ request: SuspensionRequest, to writer: inout ByteWriter) {
        writer.append(request != .companion)
        guard case .claim(let members, let isCertain) = request else { return }
        writer.append(isCertain)
        append(members, to: &writer)
    }

    static func readSuspensionRequest(from reader: inout FieldReader) throws(Failure) -> SuspensionRequest {
        guard try reader.boolean("claim") else { return .companion }
        let isCertain: Bool = try reader.boolean("certain")
        return .claim(members: try readPeers(from: &reader), isCertain: isCertain)
    }

    static func append(_ affiliation: Affiliation, to writer: inout ByteWriter) {
        writer.append(affiliation.kind.rawValue)
        writer.append(text: affiliation.address, maximum: Member.maximumAddressSize)
        writer.append(affiliation.isAddressExplicit)
        append(affiliation.peers, to: &writer)
    }

    static func readAffiliation(from reader: inout FieldReader) throws(Failure) -> Affiliation {
        let code = try reader.byte("affiliation")
        guard let kind = Affiliation.Kind(rawValue: code) else { throw .malformed("affiliation: \(code) is unknown") }
        let address = try reader.text("address", maximum: Member.maximumAddressSize)
        let isExplicit = try reader.boolean("explicit")
        return Affiliation(kind, address: address, isAddressExplicit: isExplicit, peers: try readPeers(from: &reader))
    }

    static func append(_ response: InvitationResponse, to writer: inout ByteWriter) {
        writer.append(response == .accepted)
        if case .rejected(let reason) = response { writer.append(text: reason, maximum: maximumReasonSize) }
    }

    static func readInvitationResponse(from reader: inout FieldReader) throws(Failure) -> InvitationResponse {
        if try reader.boolean("accepted") { return .accepted }
        return .rejected(reason: try reader.text("reason", maximum: maximumReasonSize))
    }
}
