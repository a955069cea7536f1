import Bytes
public import Raft

/// The last answer or failure of each peer, by address: for people, never for decisions.
public struct Reachability {
    private struct State {
        var heard: Instant?
        /// The reason of the last failure since then.
        var failure: String?
        /// The time of the first one.
        var failedAt: Instant?
    }

    private var states: [String: State] = [:]

    public init() {}

    public mutating func heard(_ address: String, now: Instant) { states[address] = State(heard: now) }

    public mutating func failed(_ address: String, _ reason: String, now: Instant) {
        var state = states[address] ?? State()
        state.failure = reason
        state.failedAt = state.failedAt ?? now
        states[address] = state
    }

    public mutating func keep(_ addresses: [String]) { states = states.filter { addresses.contains($0.key) } }

    /// The liveness of the peer by the latest evidence, and the age of that; `nil` if there is none, or only an old
    /// response.
    /// - Parameter link: has the results of pings, which are the only messages between followers.
    public func presence(_ address: String, _ link: Link?, now: Instant, settings: RaftSettings)
        -> (isUp: Bool, ageMilliseconds: UInt64)?
    {
        let state = states[address]
        let message = state?.failedAt.map { (hasResponded: false, at: $0) } ?? state?.heard.map { (true, $0) }
        guard let latest = [message, link?.health.lastPing].compactMap(\.self).max(by: { $0.at < $1.at }) else {
            return nil
        }
        let age = now.milliseconds(since: latest.at)
        // Longer than the interval of pings and their timeout.
        let isOld = age >= 2_000 + 2 * settings.electionTimeoutMaxMilliseconds
        return latest.hasResponded && isOld ? nil : (latest.hasResponded, age)
    }

    public func isReachable(_ address: String, now: Instant, settings: RaftSettings) -> Bool {
        guard let state = states[address], state.failure == nil, let heard = state.heard else { return false }
        return now.milliseconds(since: heard) < 2 * settings.electionTimeoutMaxMilliseconds
    }

    /// The time since its last answer, in milliseconds; `nil` if it was not asked yet. Followers ask each other only when there is no leader: so
    /// what counts is since when it fails to answer, if it does.
    public func silence(_ address: String, now: Instant) -> UInt64? {
        states[address].flatMap { $0.failedAt ?? $0.heard }.map { now.milliseconds(since: $0) }
    }

    public func describe(_ address: String, now: Instant, settings: RaftSettings) -> String {
        if let failure = states[address]?.failure { return "unreachable \(Printable.parenthesized(failure))" }
        guard let silence = silence(address, now: now) else { return "not contacted yet" }
        return isReachable(address, now: now, settings: settings) ? "reachable" : "unreachable for \(silence) ms"
    }
}
