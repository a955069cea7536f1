public import Raft
import StateMachine

/// The publication of this node's attributes in the replicated state: its client address, version and limits, which all nodes know then.
struct AttributePublication {
    /// The attributes that the state should have; and the same for as long as an older program could still use this directory.
    var attributes: (final: MemberAttributes, provisional: MemberAttributes)? {
        didSet { basis = nil }
    }
    /// Makes them once the limit of the state is known.
    var make: ((_ maxStateSize: UInt64) -> (final: MemberAttributes, provisional: MemberAttributes))?
    /// True if the state had them at the start of this flush.
    var isPublished: Bool = false
    /// All else that `isPublished` depends on, as of the last comparison.
    var basis: (applied: LogIndex, stored: FormatFile.LogContents, recorded: FormatFile.LogContents)?
}

extension Replica {
    /// Publishes this node's client address and limits, as soon as it is a member and there is a leader.
    /// - Parameter clientAddress: `host:port`; `nil` for a node without a client port
    public func announce(clientAddress: String?, version: String, maxValueSize: UInt64) {
        publication.make = { [identity] maxStateSize in
            let attributes = { version in
                MemberAttributes(
                    instance: identity.instance, nodeID: identity.nodeID, clientAddress: clientAddress,
                    version: version, maxStateSize: maxStateSize, maxValueSize: maxValueSize)
            }
            return (attributes(version), attributes(Release(version)?.provisionalText ?? version))
        }
        publication.attributes = stateLimit.flatMap { publication.make?($0) }
    }

    /// The attributes that the state should have of this node.
    var attributes: MemberAttributes? {
        let own: MemberAttributes? =
            storage.logContents >= .tokens ? publication.attributes?.final : publication.attributes?.provisional
        guard let heldFormat else { return own }
        return own?.holding(heldFormat)
    }

    /// Writes the attributes if the state lacks them, like a client's write.
    func publishAttributes(now: Instant) {
        let basis = (stateMachine.lastApplied, storage.logContents, recordedLogContents)
        if publication.isPublished, let known = publication.basis, known == basis { return }
        publication.basis = basis
        let isPublished: Bool = attributes.map(stateMachine.memberAttributes.contains) ?? false
        publication.isPublished = isPublished
        guard !isPublished, let attributes = unpublishedAttributes, now >= nextAttempt(of: .attributes) else { return }
        attempt(.attributes, .announce(attributes), now: now)
    }

    /// The attributes, if the state lacks them and they can be written now.
    private var unpublishedAttributes: MemberAttributes? {
        guard let wanted = attributes, !stateMachine.memberAttributes.contains(wanted), mayAttempt(.attributes)
        else { return nil }
        // A node that joins an upgraded cluster first writes its `FORMAT`. A provisional version would suspend writes.
        let mayBeUpgraded =
            stateMachine.logContents >= .upgrades || !stateMachine.configuration.isMember(identity.instance)
        return storage.logContents < .tokens && isUnknownToOthers && mayBeUpgraded ? nil : wanted
    }

    /// True until the attributes are published for the first time. Till then the cluster refuses what came with later releases.
    var isUnknownToOthers: Bool {
        publication.make != nil && stateMachine.attributes(of: identity.instance) == nil
    }

    var publicationDeadline: Instant {
        !publication.isPublished && unpublishedAttributes != nil ? nextAttempt(of: .attributes) : .never
    }

    /// True if the instance has published that release or a later one: only then it gets messages that came with it.
    func runs(_ release: Release, _ instance: InstanceID) -> Bool {
        stateMachine.memberAttributes.contains { $0.instance == instance && $0.isAtLeast(release) }
    }

    // An entry that a program misreads makes another state there, and nobody notices. So the log gets what came with a release in three steps: all
    // members run it; each writes a `FORMAT` that refuses older programs; and each has told that it did. For releases up to 0.3 they publish that,
    // for later ones see `Replica+Upgrade.swift`.

    /// The contents that the log may have once every member's `FORMAT` permits them.
    var logContents: FormatFile.LogContents { min(max(commonFormat, stateMachine.logContents), formatLimit) }

    /// The newest format of the releases that the members have announced.
    private var commonFormat: FormatFile.LogContents {
        let old = { [raft, stateMachine] release in
            raft.configuration.members.count > 1
                && raft.configuration.members.contains { stateMachine.mayRun($0, before: release) }
        }
        // A joining node replays configurations from before its time, which say nothing about the present members.
        if raft.configuration.isMember(identity.instance), !old(.withFormat8) {
            return old(.withFormat9) ? .format8 : .format9
        }
        if !old(.withBackups) { return .backups }
        if !old(.withUpgrades) { return .upgrades }
        if stateMachine.tokenRevision > 0 || !old(.withTokens) { return .tokens }
        return old(.withFallingTimes) ? .first : .fallingTimes
    }

    /// True if the log may get entries that came with the release.
    private func mayLog(_ release: Release) -> Bool {
        guard raft.configuration.members.count > 1 else { return storage.logContents >= .tokens }
        return raft.configuration.members.allSatisfy { member in
            // One that has announced nothing has just joined, and no release older than the log's format can join.
            !stateMachine.mayMisread(member, release)
                || member.instance.flatMap(stateMachine.attributes) == nil
                    && stateMachine.logContents.firstRelease >= release
        }
    }

    /// True if the log may get every operation of release 0.3.
    public var isUpgraded: Bool { mayLog(.withTokens) }

    /// True if the log may get operations of this format. Each operation waits for its own format only, so a
    /// half-upgraded cluster keeps serving everything that its older members know.
    public func mayLog(format: FormatFile.LogContents) -> Bool {
        if format == .first { return true }
        if format <= .tokens { return isUpgraded }
        return stateMachine.logContents >= format
            || raft.configuration.members.count == 1 && storage.logContents >= format
    }

    /// The reason why an operation must wait for an upgrade of other members; `nil` for one that all of them know.
    func upgradeRefusal(of operation: Operation) -> String? {
        if case .token(.create(_, _, let rules, _, _)) = operation, rules.needsPacking, !mayLog(.withPackedRules) {
            return "the token has more than \(AccessRules.maximumStoredScopes) rules: \(upgradeNeed(.withPackedRules))"
        }
        let format = operation.requiredFormat
        // The upgrade entry enables its format; `driveUpgrade` has checked every member's directory.
        let isPermitted = if case .upgrade = operation { isUpgraded } else { mayLog(format: format) }
        return isPermitted ? nil : upgradeNeed(format: format)
    }

    /// The reason why operations of a format may not be logged yet: a hold, or members of an older release.
    func upgradeNeed(format: FormatFile.LogContents) -> String {
        guard let hold = formatHold(below: format) else { return upgradeNeed(format.firstRelease) }
        return "this needs disk format \(format.rawValue), but the \(hold)"
    }

    /// The reason why what came with a release may not be logged yet.
    func upgradeNeed(_ release: Release) -> String {
        let old = raft.configuration.members.filter { stateMachine.mayRun($0, before: release) }
        guard !old.isEmpty else {
            return
                "not every member has confirmed release \(release.provisionalText) yet: start any member that is down, then retry"
        }
        let names = old.map { member in
            let version = member.instance.flatMap(stateMachine.attributes)?.version
            return "\(member.name) (\(version ?? "which has not reported its release yet: start it if it is down"))"
        }
        return
            "this needs release \(release.provisionalText) or later on every member: upgrade \(names.joined(separator: ", "))"
    }

    /// The same for a command as it travels. One that a later release has made must not get into this node's log.
    func upgradeRefusal(ofCommand bytes: [UInt8]) -> String? {
        // discarded: what cannot be read, and is of no later release, is invalid on every node alike
        if let command = try? Command.decode(bytes) { return upgradeRefusal(of: command.operation) }
        return Command.unknownKind(in: bytes).map {
            "\(identity.nodeID) runs release \(Version.current), which does not support this (\($0)): upgrade it"
        }
    }

    /// True if all members run this node's release, so that they know the same operations.
    var isUniform: Bool {
        raft.configuration.members.allSatisfy { member in
            guard let instance = member.instance else { return true }
            return stateMachine.attributes(of: instance)?.isOf(.current) ?? false
        }
    }

    /// The request in the form that the member's release understands.
    func adapted(_ request: PeerRequest, to member: Member) -> PeerRequest {
        guard case .heartbeat(var heartbeat) = request.body, let view = heartbeat.view else { return request }
        let knows = { [self] release in member.instance.map { runs(release, $0) } ?? false }
        let obstacle = confirmation.obstacle
        // The engine counts only responses to heartbeats.
        let isOverstated = view.faultTolerance > audit.faultTolerance
        guard obstacle != nil || isOverstated || !knows(.withPositions) else { return request }
        if isOverstated { heartbeat.view?.faultTolerance = audit.faultTolerance }
        if knows(.withObstacles) { heartbeat.view?.obstacle = obstacle }
        if !knows(.withPositions) { heartbeat.view = nil }
        return PeerRequest(header: request.header, body: .heartbeat(heartbeat))
    }

    /// True if the time of an entry may be earlier than that of one before it (``LeaderTime/mayFall``).
    var mayTimeFall: Bool { mayLog(.withFallingTimes) }
}

extension StateMachine {
    /// The attributes that the instance has published.
    func attributes(of instance: InstanceID) -> MemberAttributes? { memberAttributes.first { $0.instance == instance } }
}
