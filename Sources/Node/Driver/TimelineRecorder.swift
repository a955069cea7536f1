import API
import Bytes
import Diagnostics
import HTTP
import Raft
import Reactor
import Replica
import ReplicaTypes

/// Keeps this node's ``Timeline`` and ``Observations``, and collects those of the other members.
final class TimelineRecorder {
    /// The time for which the cluster's response is reused.
    private static let cacheNanoseconds: UInt64 = 1_000_000_000
    /// The longest time by which the announcement delays a stop.
    private static let announcementMilliseconds: UInt64 = 250

    /// Returns the number of open client connections.
    var countConnections: () -> Int = { 0 }
    /// Called with each status that is observed, at least four times a second.
    var onStatus: ((ReplicaStatus) -> Void)?
    private unowned let driver: ReplicaDriver
    private var timeline: Timeline = Timeline()
    private var observations = Observations()
    private var timer: Timer?
    private var observationTimer: Timer?
    private var writes: UInt64 = 0
    private var reads: UInt64 = 0
    private var failures: UInt64 = 0
    private var hadLeader = false
    /// The last committed configuration whose changes were recorded.
    private var members: (index: LogIndex, configuration: Configuration)
    /// The last term in which this process has known a leader; 0 before the first.
    private var ledTerm: Term = 0
    private var ownBody: (bytes: [UInt8], expiry: UInt64)?
    private var merged: (response: HTTPResponse, expiry: UInt64)?
    private var waiting: [(HTTPResponse) -> Void] = []

    init(of driver: ReplicaDriver) {
        self.driver = driver
        members = driver.replica.raft.committedConfiguration
        timer = Timer(on: driver.loop) { [unowned self] in sample() }
        timer?.start(afterMilliseconds: 0, repeatingMilliseconds: Timeline.intervalMilliseconds)
        observationTimer = Timer(on: driver.loop) { [unowned self] in observe() }
        observationTimer?.start(afterMilliseconds: 0, repeatingMilliseconds: Observations.intervalMilliseconds)
    }

    func close() {
        timer?.close()
        observationTimer?.close()
        countConnections = { 0 }
        onStatus = nil
    }

    // MARK: Recording

    /// Counts a client's request. Read barriers, and the steps of a transfer, are the node's own.
    @inline(__always)
    func count(_ body: borrowing ClientRequest.Body) {
        switch body {
        case .write: writes += 1
        case .read(.revision, _): break
        case .read: reads += 1
        case .contents(let request): if request.commitsUpload { writes += 1 }
        }
    }

    /// Counts a request that has failed for no fault of its client.
    func count(_ failure: RequestFailure) {
        if case .forbidden = failure { return }
        failures += 1
    }

    /// Call it after each turn of the replica.
    @inline(__always)
    func noteChanges(of replica: Replica) {
        if replica.raft.currentTerm != ledTerm { noteLeader() }
        if replica.raft.configurationIndex != members.index { noteMembers() }
        if (replica.raft.leader != nil) != hadLeader { observe() }
    }

    private func observe() {
        let status = driver.replica.status(now: driver.now)
        hadLeader = status.leaderID != nil
        let sightings: [Observations.Sighting] = status.sightings + [driver.health?.sighting].compactMap(\.self)
        if observations.record(sightings, at: WallClock.milliseconds) { ownBody = nil }
        onStatus?(status)
    }

    func record(_ notice: StopNotice) {
        guard notice.clusterID == clusterID,
            driver.replica.raft.configuration.members.contains(where: { $0.name == notice.nodeID })
        else { return }
        add(Timeline.Mark(stopping: notice.nodeID, process: notice.startedAt, at: WallClock.milliseconds))
    }

    /// Tells the other members that this node stops cleanly.
    func announceStop(then completion: @escaping () -> Void) {
        let peers = driver.replica.status(now: driver.now).peers
        guard !peers.isEmpty else { return completion() }
        let notice = StopNotice(
            nodeID: driver.replica.identity.nodeID, clusterID: clusterID, startedAt: driver.startedAt)
        var pending = peers.count
        for peer in peers {
            driver.links.notify(peer.address, of: notice.request, timeoutMilliseconds: Self.announcementMilliseconds) {
                pending -= 1
                if pending == 0 { completion() }
            }
        }
    }

    private func add(_ mark: Timeline.Mark) {
        timeline.add(mark)
        ownBody = nil
    }

    private func noteLeader() {
        guard let leader = driver.replica.raft.leader else { return }
        let term = driver.replica.raft.currentTerm
        // The first leader that a follower finds may have been elected long ago.
        if ledTerm != 0 || driver.replica.raft.isLeader {
            add(Timeline.Mark(electing: leader.nodeID, term: term, at: WallClock.milliseconds))
        }
        ledTerm = term
    }

    private func noteMembers() {
        let committed = driver.replica.raft.committedConfiguration
        guard committed.index != members.index else { return }
        let old = exchange(&members, with: committed).configuration
        // A new member replays the changes from before its time.
        guard old.isMember(driver.replica.identity.instance) else { return }
        for change in MemberChange.all(from: old, to: committed.configuration) {
            add(Timeline.Mark(change, at: WallClock.milliseconds))
            if change.kind == .removed { observations.forget(member: change.member.name) }
            driver.note(.info, change.message, id: change.id)
        }
    }

    private func sample() {
        let replica = driver.replica
        var reading = Timeline.Reading()
        reading.time = WallClock.milliseconds
        reading.nanoseconds = driver.loop.nowNanoseconds
        reading.writes = writes
        reading.reads = reads
        reading.failures = failures
        reading.requests = driver.requests.all
        reading.syncs = driver.disk.syncs.all
        reading.cpuNanoseconds = ProcessFigures.cpuNanoseconds
        let committed = max(replica.raft.commitIndex, replica.raft.missingCommitted?.index ?? 0)
        reading.lag = committed - min(committed, driver.lastApplied)
        reading.memoryBytes = ProcessFigures.residentBytes ?? 0
        reading.connections = UInt64(countConnections())
        timeline.record(reading)
        ownBody = nil
    }

    // MARK: Responses

    /// `GET /raft/timeline`.
    var response: HTTPResponse { TimelineDocuments.response(body()) }

    /// `GET /v1/cluster/timeline`. Concurrent requests share one round of queries.
    func collect(then completion: @escaping (HTTPResponse) -> Void) {
        if let merged, driver.loop.nowNanoseconds < merged.expiry { return completion(merged.response) }
        waiting.append(completion)
        guard waiting.count == 1 else { return }
        let own: (nodeID: String, body: [UInt8]?) = (driver.replica.identity.nodeID, body())
        driver.askMembers(for: "/raft/timeline") { [weak self] in self?.finish([own] + $0) }
    }

    private var clusterID: String { driver.replica.raft.clusterID.description }

    private func body() -> [UInt8] {
        if let ownBody, driver.loop.nowNanoseconds < ownBody.expiry { return ownBody.bytes }
        let body = TimelineDocuments.body(
            of: timeline, observations, driver.replica.statistics.appliedWrites,
            nodeID: driver.replica.identity.nodeID, clusterID: clusterID)
        ownBody = (body, driver.loop.nowNanoseconds + Self.cacheNanoseconds / 2)
        return body
    }

    private func finish(_ bodies: [(nodeID: String, body: [UInt8]?)]) {
        let response = TimelineDocuments.response(merging: bodies, clusterID: clusterID, now: WallClock.milliseconds)
        merged = (response, driver.loop.nowNanoseconds + Self.cacheNanoseconds)
        for completion in exchange(&waiting, with: []) { completion(response) }
    }
}

extension ContentsRequest {
    fileprivate var commitsUpload: Bool {
        switch self {
        case .store, .finish: true
        case .add, .keep, .read, .end, .load, .pin, .unpin: false
        }
    }
}
