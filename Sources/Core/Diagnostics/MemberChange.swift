public import Raft

/// A committed change of the members.
public struct MemberChange: Sendable, Equatable {
    /// Raw values appear in the API.
    public enum Kind: String, Sendable { case added, promoted, replaced, removed }

    public let kind: Kind
    public let member: Member

    /// The same on all nodes, since a member's number is never reused.
    public var id: String { "\(kind.rawValue)-\(member.number)" }

    public var message: String {
        switch kind {
        case .added: "added \(member.name) at \(member.address) as a learner"
        case .promoted: "promoted \(member.name) to a voter"
        case .replaced: "removed the lost disk of \(member.name), whose place is reserved for an empty one"
        case .removed: "removed \(member.name) from the cluster"
        }
    }

    /// The changes that lead from one configuration to a later one. A snapshot may skip some in between.
    public static func all(from old: Configuration, to new: Configuration) -> [MemberChange] {
        let vacated = new.members.filter { old[$0.number] == nil && $0.instance == nil }.map(\.name)
        var changes = old.members.filter { new[$0.number] == nil }.map {
            MemberChange(kind: vacated.contains($0.name) ? .replaced : .removed, member: $0)
        }
        for member in new.members {
            let before = old[member.number]
            if before == nil, !vacated.contains(member.name) {
                changes.append(MemberChange(kind: .added, member: member))
            }
            if before?.isLearner != false, !member.isLearner {
                changes.append(MemberChange(kind: .promoted, member: member))
            }
        }
        return changes
    }
}
