public import Raft

/// The present addresses of members whose addresses in the configuration are out of date. After a restart of all containers every member
/// may have moved, and without a leader no entry of the log can say so.
///
/// The log decides who is a member; an address only leads to one, and is accepted once the member's very instance has answered there. So
/// as long as a member is missing, this node asks at all addresses that it has heard of, in rounds.
public struct AddressBook {
    /// The pauses between two rounds grow from the first to the longest, in milliseconds.
    private static let firstWait: UInt64 = 500
    private static let longestWait: UInt64 = 10_000
    /// The number of addresses that are kept for one member.
    private static let maximumHints = 8

    /// The answer of an instance at an address, with the address that it gives itself.
    public struct Answer: Equatable {
        public let address: String
        public let instance: InstanceID
        public let advertised: String
        let isExplicit: Bool

        public init(address: String, instance: InstanceID, advertised: String, isExplicit: Bool) {
            self.address = address
            self.instance = instance
            self.advertised = advertised
            self.isExplicit = isExplicit
        }

        /// True if a member that says it has not moved answers to the host name of another: it has got that one's IP address, as pods do.
        func isByOutdatedName(for member: Member, in configuration: Configuration) -> Bool {
            let isName = !address.hasPrefix("[") && address.contains(where: \.isLetter)
            return isName && isExplicit && advertised == member.address && address != member.address
                && configuration.members.contains { $0.address == address }
        }
    }

    /// A member that moved.
    private struct Entry {
        let address: String
        /// The address in the configuration that it replaces. Once the configuration has another, that is newer.
        let configured: String
        /// True if it is to go into the configuration.
        let isFinal: Bool
    }

    /// The addresses in `--peers` and `--join`.
    private let places: [String]
    /// Never iterated.
    private var entries: [InstanceID: Entry] = [:]
    /// The addresses that other nodes have given for members: only places to ask. Never iterated.
    private var hints: [InstanceID: [String]] = [:]

    private var asked: [String] = []
    private var unanswered: [String] = []
    private var answers: [Answer] = []
    private var rounds = 0
    private var lastRound = Instant.zero
    private var nextRound = Instant.zero
    /// True if there is an address that was not asked yet.
    private var hasHint = false
    /// The instances that answered in the last round as two nodes with different addresses.
    private var doubles: [InstanceID] = []

    public init(places: [String]) { self.places = places }

    /// The address at which the member is reached.
    public func address(of member: Member) -> String {
        guard let instance = member.instance, let entry = entries[instance], entry.configured == member.address else {
            return member.address
        }
        return entry.address
    }

    /// False as long as every member is where the configuration says.
    @inline(__always)
    public var knowsMoves: Bool { !entries.isEmpty }

    /// The addresses that the configuration should have: confirmed by answers, and final.
    public func moves(in configuration: Configuration) -> [InstanceID: String] {
        guard !entries.isEmpty else { return [:] }
        return configuration.members.reduce(into: [:]) { moves, member in
            guard let instance = member.instance, let entry = entries[instance], entry.isFinal,
                entry.configured == member.address
            else { return }
            moves[instance] = entry.address
        }
    }

    /// Notes an address that a node has given for itself or for this one. A new address is asked soon, and none is new twice, since every
    /// node that is asked has addresses to give, too.
    public mutating func note(_ instance: InstanceID, at address: String) {
        guard hints[instance]?.contains(address) != true else { return }
        hints[instance] = (hints[instance] ?? []).suffix(Self.maximumHints - 1) + [address]
        hasHint = true
        nextRound = min(nextRound, lastRound.advanced(byMilliseconds: Self.firstWait))
    }

    /// True if there is an address to ask although no member is missing.
    public var hasNews: Bool { hasHint || !doubles.isEmpty }

    // MARK: Rounds

    /// The addresses to ask now; none while a round is under way, or during the pause after it.
    public mutating func beginRound(_ configuration: Configuration, now: Instant) -> [String] {
        guard unanswered.isEmpty, now >= nextRound else { return [] }
        let members = configuration.members.flatMap { member in
            [member.address, address(of: member)] + (member.instance.flatMap { hints[$0] } ?? [])
        }
        asked = (members + places).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
        unanswered = asked
        answers = []
        hasHint = false
        lastRound = now
        nextRound = now.advanced(byMilliseconds: min(Self.longestWait, Self.firstWait << min(rounds, 5)))
        rounds += 1
        return asked
    }

    /// No member is missing any more.
    public mutating func rest() { rounds = 0 }

    /// - Parameter answer: `nil` if no node of this cluster answered
    /// - Returns: true if the round is complete
    public mutating func take(_ answer: Answer?, from address: String) -> Bool {
        guard let place = unanswered.firstIndex(of: address) else { return false }
        unanswered.remove(at: place)
        if let answer { answers.append(answer) }
        return unanswered.isEmpty
    }

    /// Evaluates a complete round.
    /// - Parameter isHeard: true if a member is reached at its known address: then only an address that it gives itself replaces that
    /// - Returns: the answers of instances that run as two nodes: their data directory was copied
    public mutating func conclude(_ configuration: Configuration, isHeard: (Member) -> Bool) -> [Answer] {
        let before = doubles
        doubles = []
        var copies: [Answer] = []
        for member in configuration.members {
            let found = answers.filter { $0.instance == member.instance }
            guard let first = found.first else { continue }
            // One process may be reached at several addresses, but gives the same address for itself at each.
            if let other = found.first(where: { $0.isExplicit && first.isExplicit && $0.advertised != first.advertised }
            ) {
                doubles.append(first.instance)
                // Once may have been a node that has just moved.
                if before.contains(first.instance) { copies += [first, other] }
                continue
            }
            if let own = found.first(where: { $0.isExplicit && $0.address == $0.advertised }) {
                enter(own, for: member)
            } else if !isHeard(member) {
                let credible = found.filter { !$0.isByOutdatedName(for: member, in: configuration) }
                if let best = credible.first(where: { $0.address == member.address }) ?? credible.first {
                    enter(best, for: member)
                }
            }
        }
        return copies
    }

    private mutating func enter(_ answer: Answer, for member: Member) {
        let isFinal = !answer.isExplicit || asked.contains(answer.advertised)
        if !isFinal { note(answer.instance, at: answer.advertised) }
        entries[answer.instance] =
            answer.address == member.address
            ? nil : Entry(address: answer.address, configured: member.address, isFinal: isFinal)
    }
}
