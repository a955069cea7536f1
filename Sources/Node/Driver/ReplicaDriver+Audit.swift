import API
import Diagnostics
import Logging
import PeerProtocol
import Raft
import Reactor
import Replica
import ReplicaTypes

// The audit log, and the events that tell who has changed the members.
extension ReplicaDriver {
    /// The time limit for telling a member of a change.
    private static let noticeMilliseconds: UInt64 = 2_000

    func auditing(_ request: AuditedRequest, then pending: PendingRequest) -> PendingRequest {
        .completion { [weak self] answer in
            if let event = request.event(for: answer) { self?.audit(event) }
            pending.complete(answer)
        }
    }

    func audit(_ event: AuditEvent) {
        let text: String = event.text
        var level: Logger.Level = .notice
        var skipped: UInt64? = 0
        switch event {
        case .administered(_, _, .rejected?):
            if lastRejection?.text != text { lastRejection = (text, RateLimit(perMilliseconds: 10_000)) }
            skipped = lastRejection?.lines.admit(at: loop.nowNanoseconds)
        case .administered(let change, let sender, .requested?):
            if lastRejection?.text.hasPrefix("\(sender): \(change): ") == true { return }
        case .administered: lastRejection = nil
        case .refused:
            level = .warning
            skipped = refusals.admit(at: loop.nowNanoseconds)
        }
        guard let skipped else { return }
        log.logger.log(
            level: level, "audit: \(text)\(skipped == 0 ? "" : "; \(skipped) more since the last such line")")
    }

    func prepareNotice(of change: AdminRequest, by sender: String) -> () -> Void {
        switch change {
        case .transfer: return {}
        // A member may ask again at each start, which changes nothing.
        case .join(let nodeID, let address, let asLearner):
            if let member = replica.raft.configuration.member(named: nodeID), member.instance != nil,
                member.address == address, (member.isLearner && !member.isToBePromoted) == asLearner
            {
                return {}
            }
        case .leave, .replace: break
        }
        return { [weak self] in self?.announce("\(change.words), asked by \(sender)") }
    }

    func record(_ notice: ChangeNotice) {
        if notice.clusterID == replica.raft.clusterID.description { note(.info, notice.message, id: notice.id) }
    }

    private func announce(_ message: String) {
        let notice = ChangeNotice(
            clusterID: replica.raft.clusterID.description, id: "asked-\(UInt64.random(in: 0 ... .max))",
            message: message)
        record(notice)
        for peer in replica.status(now: now).peers {
            links.notify(peer.address, of: notice.request, timeoutMilliseconds: Self.noticeMilliseconds) {}
        }
    }
}
