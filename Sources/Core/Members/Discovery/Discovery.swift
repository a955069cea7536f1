import Bytes
import Diagnostics
import Formation
public import PeerProtocol
public import Raft

/// Decides which cluster a node belongs to: it forms one, joins one, accepts an invitation, or is suspended.
///
/// Each call gets a ``View`` of the node. The owner then executes ``takeOutputs()``.
public final class Discovery {
    let settings: Settings
    let identity: Identity
    /// The cluster address that this node gives to its peers.
    public let address: String
    let isAddressExplicit: Bool
    /// True with `--peers`.
    let hasPeers: Bool
    /// A node may try both; both are `nil` once it belongs to a cluster.
    var formation: FormationDriver?
    var clusterJoin: ClusterJoin?
    var takeover: Takeover
    var listedNodes: ListedNodes
    var survey: PeerSurvey?
    /// - Invariant: not empty while the standing is ``Standing/apart``.
    var findings: PeerFindings
    var joinChain = JoinChain()
    /// - Invariant: not empty while the standing is ``Standing/renamed``.
    var predecessors: [Predecessor]
    var predecessorRounds = 0
    var hasRemovalFile: Bool
    /// The cluster that knows this node with another disk, which is lost.
    var formerCluster: ClusterID
    public internal(set) var standing = Standing.forming
    /// True while the engine has the configuration of a new cluster.
    var isBootstrapped = false
    /// The last reports, so that only news is logged.
    var reported: (otherClusters: Trouble?, wait: Trouble?)
    var reportedForeign: (cluster: ClusterID, next: Instant) = (.none, .zero)
    /// True once the node neither forms, joins nor surveys, which is final. It spares each turn those checks.
    private var isSettled = false
    var outputs: [Output] = []

    public init(_ start: Start, _ settings: Settings, _ view: View, seed: UInt64, now: Instant) {
        self.settings = settings
        identity = start.formation.identity
        address = start.formation.address
        isAddressExplicit = start.formation.isAddressExplicit
        formerCluster = start.formerCluster
        predecessors = settings.predecessors
        hasRemovalFile = start.wasRemoved
        let peers = start.formation.peers.map(\.address)
        hasPeers = !peers.isEmpty
        listedNodes = ListedNodes(peers + (settings.join.map { [$0.target] } ?? []))
        findings = PeerFindings(stored: start.conflicts, listed: listedNodes.addresses, hasData: start.hasData)
        // `--join` overrides an invitation, since the inviting cluster may be gone.
        let inviter = settings.join == nil ? start.inviter : nil
        takeover = Takeover(
            inviter: start.isSuspended || inviter == nil ? .none : start.formerCluster,
            hasData: start.hasData, formationStart: now.advanced(byMilliseconds: settings.loneStartMilliseconds))
        let mayForm = start.formerCluster == .none
        if settings.join != nil && start.mayJoin || !mayForm && !view.isFormed {
            clusterJoin = ClusterJoin(settings.join, peers: peers, seed: seed ^ 0x6A6F_696E)
            clusterJoin?.hasMetCluster = !mayForm || start.formation.membershipRecord != nil
            if let inviter { clusterJoin?.prefer(inviter) }
            if mayForm, hasPeers { formation = FormationDriver(start.formation) }
        } else if !view.isFormed {
            formation = FormationDriver(start.formation.listing(view.configuration))
        }
        if start.isSuspended { handle(.foundSecondCluster) }
        prepareJoinRequest(view, seed: seed)
        classify(view)
        startSurvey(start.formation, view, now: now)
        if let trouble, standing != .renamed { report(isSuspended ? .error : .info, "\(trouble)") }
    }

    /// The addresses in `--peers` and `--join`.
    public var listedAddresses: [String] { listedNodes.addresses }
    /// `--advertise-addr`; `nil` if the address is the default.
    public var explicitAddress: String? { isAddressExplicit ? address : nil }
    /// The members of the cluster that is being formed.
    public var listedMembers: Configuration { formation?.formation.listedMembers ?? .none }
    public var isForming: Bool { formation != nil }
    public var isJoining: Bool { clusterJoin != nil }

    /// False if ``drive(_:now:)`` would do nothing.
    public func isDue(now: Instant) -> Bool {
        !isSettled && (isForming || isJoining || standing == .checking) || now >= listedNodes.nextRound
    }

    /// Sends the requests that are due, and acts on the responses so far.
    public func drive(_ view: View, now: Instant) {
        guard !view.isStopping else { return }
        driveFormation(view, now: now)
        if standing == .renamed {
            if listedNodes.beginRound(isUrgent: true, now: now) { askAboutPredecessors() }
        } else if view.isFormed || isSurveying, !view.isRemoved,
            listedNodes.beginRound(isUrgent: standing == .provisional || isSurveying, now: now)
        {
            for address in listedAddresses { send(hello(to: address), .greeting(address: address)) }
            if isSurveying, view.hasNeverGrown { askForAffiliations() }
        }
        settleSurvey(view, now: now)
        driveClusterJoin(view, now: now)
    }

    /// The time at which ``drive(_:now:)`` is due without another input.
    public func deadline(hasEntries: @autoclosure () -> Bool, now: Instant) -> Instant {
        guard !isSettled else { return .never }
        guard isForming || isJoining else { return surveyDeadline }
        return min(hasEntries() ? surveyDeadline : formationDeadline(now: now), clusterJoinDeadline)
    }

    /// The node belongs to a cluster now.
    public func noteFormed() {
        guard !isSettled else { return }
        invariant(!isDiscarding, "a directory that is being discarded has formed a cluster")
        if isForming { formation = nil }
        if survey == nil { findings.removeAll() }
        handle(.lostDiskReplaced)
        isSettled = !isJoining && survey == nil
    }

    /// Takes the response to an ``Output/send(_:_:)``.
    public func answered(
        _ purpose: Purpose, _ response: HelloResponse, _ header: PeerHeader, _ view: View, now: Instant
    ) {
        switch purpose {
        case .hello(let address): receiveHello(response, header: header, address: address, view)
        case .knock: knockAnswered(response, header, view, now: now)
        case .greeting(let address): greetingAnswered(header, at: address, view, now: now)
        case .namesake(let address): namesakeAnswered(header, at: address, now: now)
        }
    }

    public func failed(_ purpose: Purpose, reason: String, _ view: View, now: Instant) {
        switch purpose {
        case .hello(let address): formation?.failed(address, reason: reason)
        case .knock: joinAnswered(.unreachable(reason: reason), now: now)
        case .greeting(let address):
            if address == takeover.request?.target, takeover.request?.isAsking == false, standing == .provisional {
                invitationRequestEnded(.unreachable(reason: "cannot reach \(address): \(reason)"), now: now)
            }
            greetingAnswered(nil, at: address, view, now: now)
        case .namesake(let address): namesakeAnswered(nil, at: address, now: now)
        }
    }

    /// The reason why this node belongs to no cluster yet; `nil` for a member.
    func progress(hasMembers: Bool) -> String? {
        if !hasMembers, case .refused(.stranger(_, let cluster))? = formation?.formation.state {
            guard formation?.isUnreachable(cluster.peer.address) == true else { return joinInstructions(for: cluster) }
            return Trouble.awaitsPeer(identity.nodeID, at: cluster.peer.address, .hadCluster).description
        }
        guard isJoining || isForming && !hasMembers else { return nil }
        let states = [clusterJoin?.state, formation?.describe()].compactMap(\.self)
        return "this node belongs to no cluster yet: \(states.joined(separator: "; "))"
    }

    public func takeOutputs() -> [Output] {
        // First, since a restart may follow.
        if let update = findings.takeUpdate() { outputs.insert(.write(update), at: 0) }
        defer { outputs = [] }
        return outputs
    }

    func send(_ hello: Hello, _ purpose: Purpose) { outputs.append(.send(hello, purpose)) }

    func report(_ level: Report.Level, _ message: String) {
        outputs.append(.report(Report(level: level, message: message)))
    }
}
