import Diagnostics
import Members
import PeerProtocol
import Raft
import StateMachine

/// The releases of nodes that are to become members. Nothing else keeps a binary out that cannot read the log.
struct ReleaseChecks {
    enum State: Equatable {
        case asked
        case told(Release)
    }

    /// By instance, with the time at which it is asked again; looked up.
    private(set) var states: [InstanceID: (state: State, until: Instant)] = [:]
    /// The troubles of places whose nodes are too old to take them.
    var refused: [Member.Number: Trouble] = [:]

    mutating func note(_ state: State, of instance: InstanceID, until: Instant) { states[instance] = (state, until) }

    /// Its program may be another one since it was asked.
    mutating func forget(_ instance: InstanceID) { states[instance] = nil }

    func release(of instance: InstanceID) -> Release? {
        if case .told(let release) = states[instance]?.state { release } else { nil }
    }

    /// The nodes that are too old for the places at which they wait.
    func troubles(in configuration: Configuration) -> [Trouble] {
        guard !refused.isEmpty else { return [] }
        return configuration.members.filter { $0.instance == nil }.compactMap { refused[$0.number] }
    }
}

extension Replica {
    /// The verdict on a node that is to become a member.
    enum Admissibility: Equatable {
        case admitted
        case refused(Trouble)
        /// It was asked for its release.
        case pending
    }

    /// Finds out whether a node reads the log of this cluster. Members do: they were asked when they became it.
    func admissibility(of identity: Identity, at address: String, now: Instant) -> Admissibility {
        let needed = max(stateMachine.diskFormat, isPending(.upgrade) ? proposedFormat : .v2).requiredRelease
        guard !raft.configuration.isMember(identity.instance) else { return .admitted }
        let release = releaseChecks.release(of: identity.instance)
        if let release, release >= needed { return .admitted }
        guard let check = releaseChecks.states[identity.instance], now < check.until else {
            releaseChecks.note(
                .asked, of: identity.instance, until: now.advanced(byMilliseconds: settings.stallRetryMilliseconds))
            effects.append(.askRelease(of: identity.instance, at: address))
            return .pending
        }
        guard let release else { return .pending }
        return .refused(
            .tooOld(identity.nodeID, at: address, release: release.description, needed: needed.description))
    }

    /// - Parameter version: `nil` if there was no answer.
    func releaseTold(_ instance: InstanceID, _ version: String?, now: Instant) {
        if version != nil, let member = raft.configuration.member(of: instance) {
            membership.healer.noteProcess(of: member.number, now: now)
        }
        if let release = version.flatMap(Release.init) {
            let until = now.advanced(byMilliseconds: settings.stallRetryMilliseconds)
            releaseChecks.note(.told(release), of: instance, until: until)
        }
        guard let change = membership.current, case .checking(let identity) = change.step,
            identity.instance == instance
        else { return }
        guard releaseChecks.release(of: instance) != nil else {
            return refuseChange(
                .unavailable, "\(identity) does not report its release (GET /raft/report): is it raftd? Try again",
                now: now)
        }
        membership.current?.step = .dialled(identity)
    }

    /// True if the node that has answered at the address of a member without a disk may be bound to it.
    func mayBind(_ number: Member.Number, to sender: Identity, now: Instant) -> Bool {
        guard let member = member(number), member.instance == nil, raft.isLeader else { return true }
        switch admissibility(of: sender, at: address(of: member), now: now) {
        case .admitted: return true
        case .pending: return false
        case .refused(let trouble):
            if releaseChecks.refused[number] != trouble { report(.error, "\(trouble)") }
            releaseChecks.refused[number] = trouble
            return false
        }
    }
}
