import Bytes

/// A link that fails between two members that are both running.
struct BrokenLink {
    let sender: String
    let recipient: String
    let reason: String

    /// The broken links among the members, by their reports. A member counts once one of its links is steady, since
    /// after a restart or a partition they do not all recover at the same moment.
    static func all(among members: [(name: String, report: MemberReport?)]) -> [BrokenLink] {
        let settled = members.filter { name, report in
            members.contains { other in
                [report?.link(to: other.name), other.report?.link(to: name)].contains { $0?["steady"] == .bool(true) }
            }
        }
        return settled.flatMap { sender in
            settled.compactMap { recipient in
                var reason = sender.report?.link(to: recipient.name)?["failure"]?.string
                // The same fault may keep the sender's report from arriving.
                if sender.report == nil, recipient.report?.link(to: sender.name)?["inbound"] == .bool(false) {
                    reason = "its pings or link checks fail"
                }
                return reason.map { BrokenLink(sender: sender.name, recipient: recipient.name, reason: $0) }
            }
        }
    }
}
