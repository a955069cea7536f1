import Bytes

// Configurations as entries of the log (thesis 4.1): in force when appended, undone when truncated.
//
// Before the voters change, the majority that will decide afterwards proves that it is alive. Otherwise the removal of one voter right
// after the death of another, or the promotion of a dead learner, would leave a cluster without a majority:
// docs/internals/membership.md#configuration-changes.

//
// What the owner asks in every turn is always inlined: there it reads a field or two, while a call on a value that a class holds copies
// the whole value first, which took a sixth of the instructions of a write.

extension Raft {
    /// The index of the entry that holds the configuration in force; 0 before the first leader's entry (see ``Event/bootstrap(_:)``).
    @inline(__always)
    public var configurationIndex: LogIndex { configurations.last?.index ?? 0 }

    /// The index and the term of that entry. Two entries at one index have two terms, so as long as this stays, the configuration does.
    public var configurationPosition: LogPosition {
        LogPosition(index: configurationIndex, term: log.term(at: configurationIndex) ?? 0)
    }

    /// The last configuration that is known to be committed, and its index; `.none` at 0 when there is none.
    @inline(__always)
    public var committedConfiguration: (index: LogIndex, configuration: Configuration) {
        configurations.last { $0.index <= commitIndex } ?? (0, .none)
    }

    /// True if the leader may append a configuration: one change at a time, and none before an entry of its own term is committed.
    /// Otherwise two leaders could each reach a majority of their own that have no voter in common (thesis 4.1, and Ongaro's correction
    /// of 2015).
    @inline(__always)
    public var canReconfigure: Bool {
        hasCommittedInTerm && configurationIndex <= commitIndex && transfer == nil && quorumProof == nil
    }

    /// True once this node was removed: a committed configuration does not hold this instance, and an earlier one did. Or
    /// another member has said so.
    @inline(__always)
    public var isRemoved: Bool {
        if isDismissed { return true }
        if committedConfiguration.configuration.isMember(identity.instance) { return false }
        return wasMemberForSure
    }

    /// True if another member has reported this node's removal, which its own log may lack.
    @inline(__always)
    public var isDismissed: Bool { if let dismissedNumber { dismissedNumber == committedNumber } else { false } }

    /// This node's number in the committed configuration.
    public var committedNumber: Member.Number? {
        committedConfiguration.configuration.member(of: identity.instance)?.number
    }

    /// True if the removal of that instance, under that number, is committed. Numbers are never reused.
    public func hasRemoved(_ instance: InstanceID, numbered number: Member.Number) -> Bool {
        let committed: Configuration = committedConfiguration.configuration
        return number > 0 && number < committed.nextNumber && committed[number] == nil
            && !configuration.isMember(instance)
    }

    /// True if some committed configuration held this instance, as far as this node remembers.
    @inline(__always)
    var wasMemberForSure: Bool {
        wasMember
            || configurations.contains { index, configuration in
                index > 0 && index <= commitIndex && configuration.isMember(identity.instance)
            }
    }

    /// The member of that number, or a removed one that is still told of its removal: the recipient of a request in `Ready`.
    public func member(_ number: Member.Number) -> Member? {
        // `??` would copy the engine.
        if let member = configuration[number] { member } else { removedMember(number) }
    }

    /// A removed member that is still told of its removal.
    public func removedMember(_ number: Member.Number) -> Member? {
        progress.first { $0.number == number }?.removalNotice?.member
    }

    /// Takes the configuration on which the forming nodes agreed, until the first leader's entry replaces it.
    mutating func bootstrap(_ configuration: Configuration, now: Instant) {
        guard log.lastIndex == 0 else { return }
        configurations = [(0, configuration)]
        if isOnlyVoter { electionDeadline = now }
        if configuration.isEmpty { becomeFollower(term: currentTerm, leader: nil, now: now) }
    }

    /// The first entry of a cluster: the members that its first leader knows, and a new cluster id.
    mutating func foundingConfiguration() -> Configuration {
        Configuration(clusterID: random.nextID().markedAsFounded, members: configuration.members)
    }

    mutating func appendConfiguration(_ configuration: Configuration) {
        appendOwn(.configuration, payload: ConfigurationCodec.encode(configuration))
    }

    /// Puts the configuration of an appended entry in force.
    mutating func adopt(_ entry: LogEntry) {
        do {
            configurations.append((entry.index, try ConfigurationCodec.decode(entry.payload)))
        } catch {
            invariantFailure("the configuration at \(entry.position) cannot be read: \(error)")
        }
    }

    /// Binds a member to the instance that answered at its address for the first time. That is a change of the configuration like any
    /// other: otherwise two leaders could bind one member to two instances.
    ///
    /// The place of a lost disk is only for an empty node. A node that names the cluster has the lost disk after all, and is not bound.
    mutating func bindIfNew(_ member: Member.Number, _ header: PeerHeader, now: Instant) {
        guard canReconfigure, header.clusterID == .none || !configuration.isVacant(member),
            let bound = configuration.binding(member, to: header.sender)
        else { return }
        reconfigure(bound, now: now)
    }

    /// Makes one `Progress` for every other member, and for removed ones that are still to be told. What is known of those that stay is
    /// kept.
    /// - Parameter nextIndex: the first index to be sent to new members
    mutating func rebuildProgress(nextIndex: LogIndex, now: Instant) {
        let known = progress
        progress = configuration.members.filter { $0.instance != identity.instance }.map { member in
            if var old = known.first(where: { $0.number == member.number }) {
                old.instance = member.instance
                old.isLearner = member.isLearner
                return old
            }
            return Progress(
                number: member.number, instance: member.instance, isLearner: member.isLearner, nextIndex: nextIndex,
                now: now)
        }
        progress += progressOfRemoved(known, nextIndex: nextIndex, now: now)
    }
}

/// A change of the voters that waits until a majority of the next ones has proved to be alive.
struct QuorumProof: Sendable, Equatable {
    /// The configuration that is put in force once the proof is complete.
    let next: Configuration
    /// The index of an empty entry, written for the proof: a majority of the next voters must hold it durably.
    let index: LogIndex
    /// The time at which the proof has failed.
    let deadline: Instant
}

/// The result of a change of the voters.
public enum Reconfiguration: Sendable, Equatable {
    /// The configuration is in force: its entry was appended at this position.
    case appended(LogPosition)
    /// The change was given up: these next voters did not confirm in time, and the others are no majority.
    case unproven(silent: [Member])
}

extension Raft {
    /// True while a change of the voters waits until a majority of the next voters has shown that it is alive.
    public var isProvingQuorum: Bool { quorumProof != nil }

    /// Puts the next configuration in force: at once if the voters stay the same, else after a proof.
    mutating func reconfigure(_ next: Configuration, now: Instant) {
        invariant(canReconfigure, "a configuration is changed while another change, or a transfer, is under way")
        invariant(configuration.mayBecome(next), "\(configuration) may not become \(next) in one step")
        guard next.voters.map(\.number) != configuration.voters.map(\.number) else {
            return putInForce(next, now: now)
        }
        quorumProof = QuorumProof(
            next: next, index: appendOwn(.noop, payload: []),
            deadline: now.advanced(byMilliseconds: silenceMilliseconds))
    }

    mutating func cancelChange() {
        quorumProof = nil
        if transfer?.isTold == false { giveUpTransfer() }
    }

    /// Puts the change in force as soon as its proof is complete, or gives it up after its deadline.
    mutating func settleQuorumProof(now: Instant) {
        guard let proof = quorumProof else { return }
        let silent = proof.next.voters.filter { !holds(proof.index, $0) }
        let lacksLearner = silent.contains { configuration[$0.number]?.isLearner == true }
        if proof.next.voters.count - silent.count >= proof.next.quorum, !lacksLearner {
            quorumProof = nil
            putInForce(proof.next, now: now)
            ready.reconfiguration = .appended(log.lastPosition)
        } else if now >= proof.deadline {
            quorumProof = nil
            ready.reconfiguration = .unproven(silent: silent)
        }
    }

    /// True if the voter has everything up to `index` on its disk.
    private func holds(_ index: LogIndex, _ voter: Member) -> Bool {
        if voter.instance == identity.instance { return persistedIndex >= index }
        return progress.first { $0.number == voter.number }.map { $0.matchIndex >= index } ?? false
    }

    private mutating func putInForce(_ next: Configuration, now: Instant) {
        let index = log.lastIndex + 1
        appendConfiguration(next)
        rebuildProgress(nextIndex: index, now: now)
    }
}
