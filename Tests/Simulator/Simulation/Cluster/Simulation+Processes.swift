import Bytes
import DataFiles
import Formation
import Links
import Members
import PeerProtocol
import Raft
import Replica

// The processes of machines: starts, crashes, kills, stops and pauses.

extension Simulation {
    /// Starts every node that is to form the cluster, or ran before.
    public func startAll() {
        for node in nodes where !node.isRunning && !node.hasLostDisk && (isFounder(node) || node.boot > 0) {
            start(node.place)
        }
    }

    func isFounder(_ node: SimulatedNode) -> Bool { node.place < settings.founders ?? nodes.count }

    /// Starts a process that needs this time to read its directory.
    public func start(_ place: Int, loadingMilliseconds: UInt64) {
        guard loadingMilliseconds > 0, !nodes[place].isRunning else { return start(place) }
        let end = now.advanced(byMilliseconds: loadingMilliseconds)
        nodes[place].loadingEnd = end
        after(milliseconds: loadingMilliseconds) { if $0.nodes[place].loadingEnd == end { $0.start(place) } }
    }

    /// Starts the process of a machine, as a node's start does: identity, recovery, repairs, replica.
    /// - Parameter isInterrupted: whether the power goes while it repairs its log.
    public func start(_ place: Int, isInterrupted: Bool = false) {
        let node = nodes[place]
        guard !node.isRunning, violation == nil else { return }
        node.loadingEnd = nil
        // discarded: the recovery reports a directory that cannot be read
        guard (try? node.disk.size(of: CopyFile.path)) == nil else { return }
        do throws(Violation) {
            let start = try recover(node)
            if start.tornTail != nil { counters.add(.tornTailCut) }
            guard !isInterrupted else {
                counters.add(.interruptedRecovery)
                node.disk.perform(start.repairs.prefix(Int.random(in: 0...start.repairs.count, using: &random)))
                return node.losePower(tearing: settings.tearsWrites, using: &random)
            }
            node.disk.perform(start.repairs)
            try run(start, on: node)
        } catch {
            fail(error)
        }
    }

    private func recover(_ node: SimulatedNode) throws(Violation) -> ReplicaStart {
        let format = try openDirectory(of: node)
        do throws(RecoveryFailure) {
            return try readDirectory(of: node, format)
        } catch {
            throw Violation("\(node.nodeID) cannot start after a crash: \(error)")
        }
    }

    /// The recovery of a node from its directory, which is set up.
    func readDirectory(of node: SimulatedNode, _ format: FormatFile) throws(RecoveryFailure) -> ReplicaStart {
        let identity = Identity(nodeID: format.nodeID, instance: format.instance)
        let isFounding = isFounder(node) && node.joinSettings == nil
        let founders = nodes.filter { isFounding && isFounder($0) && $0.place != node.place }.map {
            PeerSpecification(nodeID: settings.namesPeers ? $0.nodeID : nil, address: $0.address)
        }
        let formation = Formation(
            identity: identity, address: node.advertisedAddress ?? node.address,
            isAddressExplicit: node.isAddressExplicit, peers: node.peers ?? founders)
        return try ReplicaStart.recover(
            identity: identity, formation: formation, cluster: format.clusterID, formerCluster: format.formerClusterID,
            inviter: format.invitation?.address,
            diskFormat: format.diskFormat, image: node.disk, settings: settings.replica.log
        )
    }

    private func run(_ start: ReplicaStart, on node: SimulatedNode) throws(Violation) {
        node.boot += 1
        node.stopMessage = nil
        node.wakeTime = .never
        node.isFlushScheduled = false
        node.hasTruncated = false
        node.endsWhenQuiet = false
        node.restartsAfterTurn = false
        var settings = settings.replica
        settings.join = node.joinSettings
        settings.healing.joinsPeers = node.joinsPeers ?? settings.healing.joinsPeers
        settings.predecessors = node.formerDisks.compactMap { Predecessor(in: $0) }
        settings.maxFormat = node.maxFormat
        settings.placement.priority = node.leaderPriority
        settings.maxHistorySize = settings.maxHistorySize.map { $0 * UInt64(node.place + 1) }
        let replica = Replica(
            start, settings: settings, boot: node.boot, seed: random.next(), now: node.clock.local(now))
        if self.settings.hasShortTurns { replica.budget = ShortTurns() }
        node.instance = start.identity.instance
        replica.announce(clientAddress: "\(node.nodeID):8000", version: node.version, maxValueSize: 1 << 20)
        if node.forgottenLog != nil { node.promises.forget(after: replica.raft.log.lastPosition) }
        if let broken = node.promises.broken(by: replica.raft) {
            throw Violation("\(node.nodeID) forgot: \(broken)\(lostWrites(replica.raft))")
        }
        node.replica = replica
        try noteStart(of: node, replica)
        scheduleFlush(node)
    }

    /// A remark if a node has lost writes that clients were told of.
    private func lostWrites(_ raft: Raft) -> String {
        acknowledgedIndex > raft.log.lastIndex
            ? "; among them acknowledged writes, up to index \(acknowledgedIndex)" : ""
    }

    /// The identity in the directory; an empty directory gets one.
    func openDirectory(of node: SimulatedNode) throws(Violation) -> FormatFile {
        do {
            node.disk.perform(try ReplacedFile.repairs(in: node.disk))
            if let size = try node.disk.size(of: FormatFile.path) {
                let format = try FormatFile.decode(try node.disk.read(FormatFile.path, offset: 0, count: Int(size)))
                let reset = try format.discardingLog(in: node.disk, instance: random.nextID())
                guard let reset else { return format }
                forgetInstance(of: node)
                node.disk.perform(reset.operations)
                return reset.format
            }
        } catch {
            throw Violation("\(node.nodeID) cannot read its FORMAT after a crash: \(error)")
        }
        let format = FormatFile(nodeID: node.nodeID, instance: random.nextID(), clusterID: .none)
        // The machine was set up in peace: a disk that ignores syncs loses what the running node writes.
        node.disk.ignoresSync = false
        node.disk.perform(format.operations())
        node.disk.ignoresSync = settings.ignoresSync
        return format
    }

    /// Cuts the power of a machine.
    public func crash(_ place: Int) {
        let node = nodes[place]
        node.loadingEnd = nil
        guard node.isRunning else { return }
        node.crashesAfterTurn = false
        end(node)
        powerLosses += 1
        node.losePower(tearing: settings.tearsWrites, using: &random)
    }

    /// Ends a process; its machine goes on and writes what it was given.
    func end(_ node: SimulatedNode) {
        node.replica = nil
        node.pausedSince = nil
        node.backlog = []
        node.failsNextSync = false
        (node.observedChunks.asked, node.observedChunks.beingRead) = ([:], [:])
        endRequests(at: node.place)
        for exchange in network.forget(node.place) {
            let time = now.advanced(
                byMicroseconds: UInt64.random(in: settings.network.delayMicroseconds, using: &random))
            queue.add(.failure(.lost(reason: "connection reset"), exchange: exchange), at: time)
        }
    }

    /// Replaces the disk of a machine by an empty one.
    public func wipe(_ place: Int) {
        invariant(!nodes[place].isRunning, "a running node is not wiped")
        forgetInstance(of: nodes[place])
        nodes[place].disk = SimulatedDisk()
        nodes[place].formerDisks = []
        nodes[place].disk.ignoresSync = settings.ignoresSync
        nodes[place].observedChunks = ObservedChunks()
    }

    /// Gives a stopped node another `--node-id`, and so an empty directory beside its old one.
    public func rename(_ place: Int, to nodeID: String) {
        let disks = nodes[place].formerDisks + [nodes[place].disk]
        wipe(place)
        nodes[place].formerDisks = disks
        nodes[place].nodeID = nodeID
    }

    /// Drops what the checks know about the node's log: it returns as another instance.
    private func forgetInstance(of node: SimulatedNode) {
        if let instance = node.instance { lostDisks[instance] = node.durableLog }
        node.instance = nil
        node.promises = Promises()
        node.observedLog = ObservedLog()
        node.invariants = NodeInvariants()
    }

    // MARK: Processes that end while their machine lives on

    /// Kills the process of a machine. Its kernel closes the connections and refuses new ones, and has all that was written.
    public func kill(_ place: Int) {
        let node = nodes[place]
        node.loadingEnd = nil
        guard let replica = node.replica else { return }
        node.crashesAfterTurn = false
        end(node)
        node.loseProcess(using: &random)
        closeConnections(of: replica.identity.instance, at: place)
    }

    /// Asks a process to end, as SIGTERM does; it ends once it is quiet.
    public func stop(_ place: Int) {
        guard let replica = nodes[place].replica, !nodes[place].isPaused else { return }
        replica.prepareToStop(now: nodes[place].clock.local(now))
        nodes[place].endsWhenQuiet = true
        scheduleFlush(nodes[place])
    }

    /// Tells the other nodes at once that connections have closed, unless nothing gets through to them.
    func closeConnections(of instance: InstanceID, at place: Int) {
        for node in nodes where node.isRunning && !network.isCut(from: place, to: node.place) {
            deliver(.connectionClosed(instance), to: (node: node.place, boot: node.boot))
        }
    }

    // MARK: Pauses, as by SIGSTOP or a machine that swaps: the kernel goes on taking what arrives

    /// Stops a process: it takes no turn until it is resumed.
    public func pause(_ place: Int) {
        let node = nodes[place]
        guard node.isRunning, !node.isPaused else { return }
        node.pausedSince = now
    }

    /// Lets a stopped process go on: everything that came meanwhile arrives at once.
    public func resume(_ place: Int) {
        let node = nodes[place]
        guard let since = node.pausedSince else { return }
        node.pausedSince = nil
        node.resumedAt = now
        if now.milliseconds(since: since) > settings.replica.raft.electionTimeoutMaxMilliseconds {
            counters.add(.longPause)
        }
        if now.milliseconds(since: since) >= PauseRecord.stallMilliseconds {
            deliver(.resumed, to: place, boot: node.boot)
        }
        let backlog = node.backlog
        node.backlog = []
        for input in backlog { deliver(input, to: place, boot: node.boot) }
        deliver(.tick, to: place, boot: node.boot)
    }
}
