import Diagnostics
import Raft
import Reactor
import Replica
import ReplicaTypes

/// Finds the cluster's health status regularly, for the metrics, the timeline and the start of each problem.
final class HealthMonitor {
    /// The interval of the leader's surveys.
    private static let intervalMilliseconds: UInt64 = 2_000
    /// The other voters survey at every fifth, so that a new leader knows the problems' ages; in an outage at each.
    private static let followerTicks: UInt64 = 5
    /// The longest time for which a scrape waits for a member's report.
    private static let patienceMilliseconds: UInt64 = 2_000

    private unowned let driver: ReplicaDriver
    /// Not shared with `/v1/cluster`, whose first request must not get the result of an earlier round.
    private let survey: ClusterSurvey
    private var timer: Timer?
    private var patienceTimer: Timer?
    private var ticks: UInt64 = 0
    private var waiting: [() -> Void] = []
    /// The last result and its findings, and the monotonic nanoseconds at which its survey began.
    private var last: (health: ClusterHealth, findings: [ClusterHealth.Finding], time: UInt64)?

    init(of driver: ReplicaDriver) {
        self.driver = driver
        survey = ClusterSurvey(on: driver.loop, driver.links)
        timer = Timer(on: driver.loop) { [unowned self] in tick() }
        timer?.start(afterMilliseconds: Self.intervalMilliseconds, repeatingMilliseconds: Self.intervalMilliseconds)
        patienceTimer = Timer(on: driver.loop) { [unowned self] in release() }
    }

    func close() {
        timer.take()?.close()
        patienceTimer.take()?.close()
        release()
    }

    /// `nil` before the first survey has ended.
    var latest: ClusterHealth? { last?.health }

    /// Empty if the last survey is too old to show that its problems have lasted, as on a learner.
    var problemAges: ProblemAges {
        guard let last, case let elapsed = driver.loop.nowNanoseconds - last.time,
            elapsed / 1_000_000 < 2 * Self.followerTicks * Self.intervalMilliseconds
        else { return ProblemAges() }
        return ProblemAges(last.findings).advanced(bySeconds: Double(elapsed) / 1e9)
    }

    /// They are current, since an outage is surveyed at every tick.
    var leaderTroubles: [Trouble] { hasOutage ? last?.health.leaderTroubles ?? [] : [] }

    /// The timeline's evidence. A follower gives it only for an outage, since its healthy status may be seconds old.
    var sighting: Observations.Sighting? {
        let raft = driver.replica.raft
        guard let last, raft.isLeader ? last.health.ledTerm == raft.currentTerm : hasOutage else { return nil }
        return Observations.Sighting(.service, isUp: last.findings.first?.severity != .critical, isExpected: true)
    }

    /// True if the status is critical for a reason other than that this node is cut off.
    private var hasOutage: Bool {
        guard let worst = last?.findings.first, driver.replica.raft.leader != nil else { return false }
        return worst.severity == .critical && ![.noLeader, .noMajority, .notReady, .notMember].contains(worst.kind)
    }

    /// Updates ``latest``, unless that takes too long.
    func refresh(then completion: @escaping () -> Void) {
        guard let patienceTimer else { return completion() }
        waiting.append(completion)
        guard waiting.count == 1 else { return }
        patienceTimer.start(afterMilliseconds: Self.patienceMilliseconds)
        begin()
    }

    private func tick() {
        ticks += 1
        let standing = driver.replica.standing
        let isVoter: Bool = driver.replica.raft.configuration.voters.contains { $0.number == standing.member }
        guard standing.member != 0, standing.withdrawal == nil, !driver.isStopping else { return last = nil }
        if driver.replica.raft.isLeader || hasOutage || isVoter && ticks.isMultiple(of: Self.followerTicks) { begin() }
    }

    private func begin() {
        survey.answer(driver.nodeState(clientAddress: nil)) { [weak self] health, _ in
            guard let self else { return }
            last = (health, health.findings, survey.begunAt)
            release()
        }
    }

    private func release() {
        patienceTimer?.stop()
        for completion in exchange(&waiting, with: []) { completion() }
    }
}
