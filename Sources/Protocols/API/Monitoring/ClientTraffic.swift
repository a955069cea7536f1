import Bytes
public import HTTP

/// Counts the requests of each client of one node: in the last minute, and by token since the start.
/// docs/internals/health.md#clients has the design.
public final class ClientTraffic {
    /// A token, or else an address; neither for the sum of those beyond a limit.
    struct Client: Hashable {
        var token: String?
        var address: String?
    }

    typealias Counts = RequestTally.Counts

    /// The counts of one client since the last collection.
    final class Account {
        fileprivate let client: Client
        /// By ``RouteKind``.
        fileprivate let tallies: [RequestTally]
        /// False once it was dropped for being idle.
        fileprivate var isListed = true
        fileprivate var lastUse: UInt64

        fileprivate init(_ client: Client, lastUse: UInt64) {
            self.client = client
            self.lastUse = lastUse
            tallies = RouteKind.allCases.map { _ in RequestTally(token: client.token ?? "") }
        }
    }

    struct Entry {
        let client: Client
        let kind: RouteKind
        let counts: Counts
    }

    /// The interval at which ``rotate(now:)`` must be called.
    public static let intervalMilliseconds: UInt64 = 5_000
    /// Intervals that began earlier end at a rotation. It is a minute, less half an interval for the delay of a timer.
    private static let windowNanoseconds: UInt64 = 57_500_000_000
    /// Further addresses share one account.
    private static let maximumAccounts = 10_000
    /// Further tokens share the label ``otherTokens``.
    private static let maximumLabels = 100
    static let otherTokens = "(other)"
    /// The time after which an idle token's series end, and free their label.
    private static let labelNanoseconds: UInt64 = 3_600_000_000_000

    /// The number of calls of ``rotate(now:)``, after each of which an account may be gone.
    private var rotations: UInt64 = 0
    private var accounts: [Client: Account] = [:]
    /// The oldest first; the last is open. Times are monotonic nanoseconds.
    private var intervals: [(start: UInt64, entries: [Entry])]
    /// By label, and then by ``RouteKind``.
    private var totals: [String: (counts: [Counts], lastUse: UInt64)] = [:]

    public init(now: UInt64) { intervals = [(now, [])] }

    /// Counts a request.
    /// - Parameter caller: as ``ClientOrigin/locate(_:)`` has returned it.
    /// - Returns: the tally in which to count its end.
    @inline(__always)
    public func begin(_ kind: RouteKind, by caller: Caller, from origin: ClientOrigin) -> RequestTally {
        if origin.counted !== caller || origin.countedKind != kind || origin.countedRotation != rotations {
            choose(kind, by: caller, from: origin)
        }
        let tally: RequestTally = origin.tally
        tally.counts.requests += 1
        return tally
    }

    @inline(never)
    private func choose(_ kind: RouteKind, by caller: Caller, from origin: ClientOrigin) {
        origin.tally = account(token: caller.countedName, origin).tallies[kind.rawValue]
        origin.counted = caller
        origin.countedKind = kind
        origin.countedRotation = rotations
    }

    private func account(token: String, _ origin: ClientOrigin) -> Account {
        if let known = origin.account, known.isListed, known.client.token ?? "" == token { return known }
        var client: Client = token.isEmpty ? Client(address: origin.address) : Client(token: token)
        if token.isEmpty, accounts.count >= Self.maximumAccounts, accounts[client] == nil { client = Client() }
        let account: Account = accounts[client] ?? Account(client, lastUse: intervals[0].start)
        accounts[client] = account
        origin.account = account
        return account
    }

    /// Begins the next interval, and forgets the oldest.
    public func rotate(now: UInt64) {
        collect(now: now)
        rotations += 1
        intervals = intervals.filter { now - $0.start < Self.windowNanoseconds } + [(now, [])]
        for account in accounts.values.filter({ $0.lastUse < intervals[0].start }) {
            account.isListed = false
            accounts[account.client] = nil
        }
        totals = totals.filter { now - $0.value.lastUse < Self.labelNanoseconds }
    }

    /// The counts of the last minute, and the time that they cover.
    func recent(now: UInt64) -> (entries: [Entry], nanoseconds: UInt64) {
        collect(now: now)
        return (intervals.flatMap(\.entries), now - intervals[0].start)
    }

    /// The counts since the start, sorted by label and kind.
    func series(now: UInt64) -> [(label: String, kind: RouteKind, counts: Counts)] {
        collect(now: now)
        return totals.sorted { $0.key < $1.key }.flatMap { label, total in
            zip(RouteKind.allCases, total.counts).filter { $1 != Counts() }.map { (label, $0, $1) }
        }
    }

    /// Moves the accounts' counts to the open interval and the totals.
    private func collect(now: UInt64) {
        for account in accounts.values {
            for (kind, tally) in zip(RouteKind.allCases, account.tallies) where tally.counts != Counts() {
                let counts: Counts = exchange(&tally.counts, with: Counts())
                account.lastUse = now
                intervals[intervals.count - 1].entries.append(Entry(client: account.client, kind: kind, counts: counts))
                addToTotals(counts, kind, token: tally.token, now: now)
            }
        }
    }

    private func addToTotals(_ counts: Counts, _ kind: RouteKind, token: String, now: UInt64) {
        let hasLabel: Bool = token.isEmpty || totals[token] != nil || totals.count < Self.maximumLabels
        let label: String = hasLabel ? token : Self.otherTokens
        if totals[label] == nil { totals[label] = (RouteKind.allCases.map { _ in Counts() }, now) }
        totals[label]?.counts[kind.rawValue].add(counts)
        totals[label]?.lastUse = now
    }
}

extension MetricsDocument {
    /// - Parameter now: monotonic nanoseconds.
    public mutating func addClients(_ traffic: ClientTraffic, now: UInt64) {
        let series: [(labels: String, counts: ClientTraffic.Counts)] = traffic.series(now: now).map {
            ("token=\"\(Self.escaped(Array($0.label.utf8)))\",route=\"\($0.kind.name)\"", $0.counts)
        }
        add(
            "raftd_client_requests_total", "counter",
            "Requests on the client port by token and kind of route. Beyond 100 tokens, the label is (other).",
            series: series.map { ($0.labels, $0.counts.requests) })
        let errors: [(labels: String, value: UInt64)] = series.flatMap { labels, counts in
            [("\(labels),class=\"4xx\"", counts.rejections), ("\(labels),class=\"5xx\"", counts.failures)]
        }
        add(
            "raftd_client_errors_total", "counter",
            "Those that failed, also by class: 5xx, or 4xx without 404, 409 and 412.", series: errors)
        add(
            "raftd_client_request_seconds_total", "counter",
            "Their time, without streams, long polls and heap transfers.",
            times: series.map { ($0.labels, $0.counts.nanoseconds) })
    }
}
