import Raft
import StateMachine

/// The end of an upgrade. What a release from 0.4 on adds to the log enters it only behind an entry that says so (`Operation.upgrade`), and a leader appends
/// that when it knows that every member's `FORMAT` refuses older programs.
struct Upgrade {
    /// The time between two questions to the members that permit less, in milliseconds.
    static let pauseMilliseconds: UInt64 = 1_000

    /// The contents that the directories of other members permit; looked up. None permits less later.
    var permitted: [InstanceID: FormatFile.LogContents] = [:]
    var nextQuestion = Instant.zero
}

extension Replica {
    /// As leader: asks the other members, and appends the entry for the newest format that all permit. Once a turn.
    func driveUpgrade(now: Instant) {
        guard isUpgradeDue else { return }
        let permitted = { [self] (member: Member) -> FormatFile.LogContents in
            guard let instance = member.instance, instance != identity.instance else { return storage.logContents }
            return min(upgrade.permitted[instance] ?? .first, storage.logContents)
        }
        if let common = raft.configuration.members.map(permitted).min(), common >= .upgrades,
            common > stateMachine.logContents
        {
            return attempt(.upgrade, .upgrade(to: common), now: now)
        }
        let behind = raft.configuration.members.filter { permitted($0) < storage.logContents }
        guard now >= upgrade.nextQuestion else { return }
        upgrade.nextQuestion = now.advanced(byMilliseconds: Upgrade.pauseMilliseconds)
        for member in behind {
            if let instance = member.instance {
                effects.append(.askRelease(of: instance, at: address(of: member)))
            }
        }
    }

    /// A node alone queues the entry ahead of the first command of a session log, so that this has a revision, and
    /// ahead of the first command of format 8 or later, so that the state's format covers its contents.
    func upgradeIfAlone(before operation: Operation, now: Instant) {
        guard stateMachine.logContents < storage.logContents, storage.logContents >= .backups,
            raft.configuration.members.count == 1, !isPending(.upgrade),
            operation.changesSessionLog || operation.requiredFormat > max(.backups, stateMachine.logContents)
        else { return }
        if case .upgrade = operation { return }
        attempt(.upgrade, .upgrade(to: storage.logContents), now: now)
    }

    /// A node alone, which has nobody to ask, waits for the first lease, session log, contents or command of etcd's API: nothing before depends on it.
    private var isUpgradeDue: Bool {
        stateMachine.logContents < storage.logContents && storage.logContents >= .upgrades && raft.isLeader
            && !isStopping
            && (raft.configuration.members.count > 1 || stateMachine.hasLeases || chunks.hasChunks
                || stateMachine.countsEtcdRevisions || stateMachine.sessionLogCount > 0)
            && !isPending(.upgrade)
    }

    /// The time at which the next step is due without another input.
    var upgradeDeadline: Instant { isUpgradeDue ? upgrade.nextQuestion : .never }
}
