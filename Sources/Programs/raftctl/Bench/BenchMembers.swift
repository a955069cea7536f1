import Console
import Load
import Transport

/// The members of the cluster during a load: those that receive it, and those that are checked at the end.
final class BenchMembers {
    /// The members at one moment. One that is down keeps its last address, at which the check waits for it.
    struct Roster {
        /// Client addresses.
        let reachable: [AdvertisedAddress]
        /// The addresses of the members that report their status, but whose client ports are out of reach.
        let statusOnly: [AdvertisedAddress]
        /// The other members, each with the reason.
        let unreachable: [String]
        /// The IDs of those that have left.
        let left: [String]
    }

    /// The pause between two attempts to reach a new member.
    private static let lookupNanoseconds: UInt64 = 250_000_000

    let monitor: ClusterMonitor
    private let client: ClusterClient
    private let target: LoadTarget
    private var latest: BenchNodes
    /// The members that have been reachable, even if they are down now.
    private var reached: [BenchNodes.Node] = []
    /// The last address of each member that has reported only its status.
    private var statusOnly: [String: AdvertisedAddress] = [:]
    /// The members whose share of the load is decided.
    private var settled: Set<String> = []
    private var loaded: [AdvertisedAddress] = []
    private var everMembers: Set<String> = []
    private var nextLookup: UInt64 = 0

    /// Warns of each member that is unreachable, unless it is so by its configuration and another can receive the load.
    /// - Throws: if no member can receive the load.
    init(_ client: ClusterClient, target: LoadTarget, endpoints: String) throws(ToolFailure) {
        self.client = client
        self.target = target
        monitor = ClusterMonitor(client.nodes)
        latest = try Self.find(client, monitor)
        remember(latest)
        everMembers = Set(monitor.memberIDs)
        settled = everMembers
        let hasTarget: Bool = latest.reachable.contains { target.includes(role: $0.role) }
        for member in latest.unreachable where !(hasTarget && latest.confined.contains(member.id)) {
            let isBalanced: Bool = balanced.contains { $0.id == member.id }
            let action: String = statusOnly[member.id] == nil ? "load or check" : isBalanced ? "read" : "load"
            Console.complain("warning: cannot \(action) \(member.text)")
        }
        loaded = try permitted(among: latest.reachable)
        guard !loaded.isEmpty else {
            let role = target == .all ? "" : " and matches --to \(target.rawValue)"
            throw ToolFailure(
                "no node to benchmark: no node at \(endpoints) has a reachable client port\(role)", ToolExit.unavailable
            )
        }
        // The lookups and the cleanup must survive the loss of the node in --endpoints.
        try client.learnEndpoints()
    }

    /// Runs the load to its end, and redistributes it when a node joins or leaves.
    func run(_ generator: LoadGenerator, recordingGaps: Bool, history: Bool) {
        generator.onFailure = monitor.ask
        distribute(generator)
        monitor.start()
        generator.start(recordingGaps: recordingGaps, history: history)
        while generator.isRunning {
            let members = Set(monitor.memberIDs)
            everMembers.formUnion(members)
            settled.formIntersection(members)
            if loaded.contains(where: { !members.contains($0.id) }) {
                loaded.removeAll { !members.contains($0.id) }
                // As with `--to leader`, when the leader has left.
                if loaded.isEmpty { settled = [] }
                distribute(generator)
            }
            // The load continues during a lookup, which runs the same loop.
            if settled != members, Moment.now >= nextLookup { admitNewMembers(to: generator) }
            if generator.isRunning { client.nodes.pause(milliseconds: 10) }
        }
        monitor.stop()
    }

    /// Looks the members up again.
    func toCheck() -> Roster {
        refresh()
        return roster
    }

    /// As of the last lookup.
    var roster: Roster {
        let members = monitor.memberIDs
        let reachable = reached.map(\.address).filter { members.contains($0.id) }
        let others: [String] = members.filter { id in !reachable.contains { $0.id == id } }
        let unreachable: [String] = others.filter { statusOnly[$0] == nil }.map { id in
            latest.unreachable.first { $0.id == id }?.text ?? "\(id) (it has not responded)"
        }
        return Roster(
            reachable: reachable, statusOnly: others.compactMap { statusOnly[$0] }, unreachable: unreachable,
            left: everMembers.subtracting(members).sorted())
    }

    private static func find(_ client: ClusterClient, _ monitor: ClusterMonitor) throws(ToolFailure) -> BenchNodes {
        let found = try client.members()
        monitor.follow(found)
        let members = monitor.memberIDs
        return try BenchNodes(found.filter { $0.id.map(members.contains) ?? false }, client.nodes)
    }

    private func refresh() {
        // discarded: the members of the last lookup stay, and the check reports those that it cannot reach
        guard let found = try? Self.find(client, monitor) else { return }
        latest = found
        remember(found)
    }

    private func remember(_ found: BenchNodes) {
        for node in found.statusOnly { statusOnly[node.id] = node.address }
        reached = (found.reachable + reached.filter { old in !found.reachable.contains { $0.id == old.id } })
            .sorted { $0.id < $1.id }
    }

    private func admitNewMembers(to generator: LoadGenerator) {
        refresh()
        nextLookup = Moment.now + Self.lookupNanoseconds
        settled.formUnion(latest.statusOnly.filter { $0.isReady && latest.confined.contains($0.id) }.map(\.id))
        let new = latest.reachable.filter { $0.isReady && !settled.contains($0.id) }
        guard !new.isEmpty else { return }
        // discarded: the token must not go to these nodes, which the check then reports
        let added = (try? permitted(among: new)) ?? []
        loaded += added.filter { address in !loaded.contains { $0.id == address.id } }
        if !loaded.isEmpty { settled.formUnion(new.map(\.id)) }
        distribute(generator)
        client.forgetClientAddresses()
        // discarded: the known endpoints stay
        try? client.learnEndpoints()
    }

    private var balanced: [AdvertisedAddress] { target == .all ? latest.balanced : [] }

    /// The addresses that are to receive load.
    private func permitted(among nodes: [BenchNodes.Node]) throws(ToolFailure) -> [AdvertisedAddress] {
        let selected = nodes.filter { target.includes(role: $0.role) }.map(\.address) + balanced
        let permitted = try client.nodes.access.permitted(selected.map(\.endpoint))
        return selected.filter { permitted.contains($0.endpoint) }
    }

    private func distribute(_ generator: LoadGenerator) {
        guard !loaded.isEmpty else { return }
        let nodes = client.nodes
        generator.distribute(
            over: loaded.map { address in
                LoadDestination(id: address.id) { nodes.client(at: address.endpoint) { $0.maxInFlight = 1 } }
            })
    }
}
