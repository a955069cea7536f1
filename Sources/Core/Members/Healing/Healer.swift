import Bytes
public import Diagnostics
public import PeerProtocol
public import Raft

public struct HealingSettings: Sendable, Equatable {
    /// `--replace-after`
    public var replacementMilliseconds: UInt64?
    /// `--expire-learners-after`
    public var learnerExpiryMilliseconds: UInt64?
    /// `--auto-join`
    public var joinsPeers: Bool = false

    public init() {}
}

/// Decides when a leader replaces a lost disk or removes a dead read replica:
/// docs/internals/membership.md#automatic-replacement.
public struct Healer: Sendable {
    /// The leader's knowledge of its cluster.
    public struct View: Sendable {
        let settings: HealingSettings
        let configuration: Configuration
        /// The members that respond to its heartbeats, itself included.
        let responding: [Member.Number]
        /// See ``Diagnostics/Redundancy/completeVoters``.
        let completeVoters: Int

        public init(
            settings: HealingSettings, configuration: Configuration, responding: [Member.Number], completeVoters: Int
        ) {
            self.settings = settings
            self.configuration = configuration
            self.responding = responding
            self.completeVoters = completeVoters
        }
    }

    public enum Output: Sendable, Equatable {
        case report(Report)
        /// Its result goes to ``Healer/finish(_:now:)``.
        case change(AdminRequest)
        /// Asks for the member's report, which a node also serves while it loads its data at startup.
        case probe(Member)
    }

    private enum Plan: Equatable {
        case waiting(milliseconds: UInt64)
        case blocked(reason: String)
        case due
    }

    /// The pause after a change that failed.
    private static let retryMilliseconds: UInt64 = 5_000
    /// The silence after which a joining member no longer holds back replacements.
    private static let joinerMilliseconds: UInt64 = 10_000

    public var sightings: Sightings = Sightings()
    /// The time since which each learner has shown this leader no sign of life. Never iterated.
    private var silentSince: [Member.Number: Instant] = [:]
    /// The member that the current change is about, and what to log when that is done.
    private var attempt: (member: Member.Number, success: String)?
    private var failure: (member: Member.Number, reason: String, retryAt: Instant)?
    /// The advice that was last logged for each member. It changes with the stage, but not with the countdown.
    /// Never iterated.
    private var logged: [Member.Number: String] = [:]

    public init() {}

    /// This node does not lead.
    public mutating func pause(in configuration: Configuration) {
        sightings.keepMembers(of: configuration)
        (silentSince, logged, failure) = ([:], [:], nil)
    }

    /// A process has responded to an ``Output/probe(_:)``.
    public mutating func noteProcess(of number: Member.Number, now: Instant) {
        if sightings[number, now: now] == nil { silentSince[number] = nil }
    }

    /// With every round of pings.
    /// - Parameter mayChange: false while another change of the members is pending.
    public mutating func step(_ view: View, mayChange: Bool, now: Instant) -> [Output] {
        let members: [Member] = view.configuration.members
        sightings.keepMembers(of: view.configuration)
        for number in view.responding { sightings.noteAlive(number) }
        let dead: [Member] = members.filter {
            let delay =
                $0.isToBePromoted ? view.settings.replacementMilliseconds : view.settings.learnerExpiryMilliseconds
            return delay != nil && $0.isLearner && !view.responding.contains($0.number)
        }
        silentSince = Dictionary(uniqueKeysWithValues: dead.map { ($0.number, silentSince[$0.number] ?? now) })
        var outputs: [Output] = dead.map { .probe($0) } + reportNews(view, now: now)
        guard mayChange, attempt == nil else { return outputs }
        if let member = members.first(where: { replacement(of: $0, view, now: now) == .due }) {
            attempt = (member.number, "replaced the lost disk of \(member.name) automatically; it now catches up")
            outputs.append(.change(.replace(nodeID: member.name, instance: member.instance ?? .none)))
        } else if let member = dead.first(where: { expiry(of: $0, view, now: now) == .due }) {
            let silence: Double = Double(now.milliseconds(since: silentSince[member.number] ?? now)) / 1000
            let duration: String = Printable.duration(seconds: silence)
            attempt = (
                member.number, "removed the read replica \(member.name) automatically, after \(duration) of silence"
            )
            outputs.append(.change(.leave(nodeID: member.name)))
        }
        return outputs
    }

    /// Takes the result of an ``Output/change(_:)``.
    public mutating func finish(_ response: AdminResponse, now: Instant) -> Report? {
        guard let (member, success) = attempt else { return nil }
        attempt = nil
        guard case .refused(let refusal) = response else { return Report(level: .warning, message: success) }
        failure = (member, refusal.message, now.advanced(byMilliseconds: Self.retryMilliseconds))
        return nil
    }

    /// The reason why a member is silent, and what happens next; `nil` if it is merely unreachable.
    public func diagnosis(of member: Member, _ view: View, now: Instant) -> Trouble? {
        guard !view.responding.contains(member.number) else { return nil }
        switch replacement(of: member, view, now: now) {
        case .waiting(let wait): return .emptyDisk(member.name, replacedInMilliseconds: wait)
        case .blocked(let reason): return .emptyDisk(member.name, obstacle: reason)
        case .due:
            return lastFailure(of: member).map { .emptyDisk(member.name, obstacle: $0) }
                ?? .emptyDisk(member.name, replacedInMilliseconds: 0)
        case nil: break
        }
        switch (sightings[member.number, now: now]?.kind, expiry(of: member, view, now: now)) {
        case (.emptyDisk, _): return .emptyDisk(member.name)
        case (.joiningElsewhere, nil): return .joiningElsewhere(member.name)
        case (.replacedDisk, _): return .replacedDisk(member.name)
        case (_, .waiting(let wait)): return .expiring(member.name, inMilliseconds: wait)
        case (_, .blocked(let reason)): return .expiring(member.name, obstacle: reason)
        case (_, .due): return .expiring(member.name, inMilliseconds: 0)
        case (_, nil): return nil
        }
    }

    private mutating func reportNews(_ view: View, now: Instant) -> [Output] {
        let diagnoses: [(Member.Number, Trouble)] = view.configuration.members.compactMap { member in
            // A new leader has not heard anybody yet.
            guard sightings[member.number, now: now] != nil || silentSince[member.number] != now else { return nil }
            return diagnosis(of: member, view, now: now).map { (member.number, $0) }
        }
        defer { logged = Dictionary(uniqueKeysWithValues: diagnoses.map { ($0, $1.cure) }) }
        return diagnoses.filter { logged[$0] != $1.cure }.map { .report(Report(level: .warning, message: "\($1)")) }
    }

    // MARK: Plans

    private func replacement(of member: Member, _ view: View, now: Instant) -> Plan? {
        guard let delay = view.settings.replacementMilliseconds, let sighting = sightings[member.number, now: now],
            sighting.kind == .emptyDisk
        else { return nil }
        // A member that was wiped again while it caught up goes first.
        let joining: Member? =
            member.isToBePromoted ? nil : view.configuration.members.first { isJoining($0, now: now) }
        let obstacle: String? = joining.map { "\($0.name) must first catch up and vote, or be removed" }
        return plan(for: member, dueAt: sighting.since.advanced(byMilliseconds: delay), obstacle, view, now: now)
    }

    /// True for a member that is to vote, unless it is dead.
    private func isJoining(_ member: Member, now: Instant) -> Bool {
        let silence = now.milliseconds(since: silentSince[member.number] ?? now)
        return member.isToBePromoted
            && (silence < Self.joinerMilliseconds || sightings[member.number, now: now]?.kind == .emptyDisk)
    }

    private func expiry(of member: Member, _ view: View, now: Instant) -> Plan? {
        guard let delay = view.settings.learnerExpiryMilliseconds, let since = silentSince[member.number],
            member.isLearner, !member.isToBePromoted, replacement(of: member, view, now: now) == nil
        else { return nil }
        return plan(for: member, dueAt: since.advanced(byMilliseconds: delay), nil, view, now: now)
    }

    private func plan(for member: Member, dueAt due: Instant, _ obstacle: String?, _ view: View, now: Instant) -> Plan {
        guard now >= due else { return .waiting(milliseconds: due.milliseconds(since: now)) }
        if view.completeVoters < view.configuration.quorum {
            return .blocked(
                reason: "no majority of the voters is healthy and has all heap contents and archived entries")
        }
        if let obstacle { return .blocked(reason: obstacle) }
        if let failure, failure.member == member.number, now < failure.retryAt {
            return .blocked(reason: failure.reason)
        }
        return .due
    }

    private func lastFailure(of member: Member) -> String? { failure?.member == member.number ? failure?.reason : nil }
}
