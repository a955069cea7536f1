import Bytes
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// An admin who makes the usual mistakes of a first installation, and then does what the messages say.
@Suite struct AdminModelTests {
    @Test(.slow, arguments: 1...20 as ClosedRange<UInt64>) func someAdmins(seed: UInt64) throws {
        try Admin(seed: seed).work()
    }

    @Test(.extended, arguments: 21...1_000 as ClosedRange<UInt64>) func manyAdmins(seed: UInt64) throws {
        try Admin(seed: seed).work()
    }
}

private final class Admin {
    private enum Directory { case kept, wiped, onceAlone }

    private let site: Installation
    private var random: SeededRandom
    private var backup = StateMachine()
    private var simulation: Simulation { site.simulation }

    init(seed: UInt64) {
        site = Installation(machines: 4, seed: seed)
        random = SeededRandom(seed: seed)
    }

    private func pick<Choice>(_ choices: [Choice]) -> Choice { choices.shuffled(using: &random)[0] }
    private func address() -> Installation.Advertised { pick([.right, .right, .right, .missing, .wrong]) }
    private func pause() { simulation.run(forMilliseconds: pick([1, 100, 700, 3_000])) }

    func work() throws {
        try found()
        backup = try simulation.replica(0).stateMachine
        for _ in 0..<5 {
            var steps = site.outsiders.isEmpty ? [] : [grow, grow, grow, stageCopy]
            if site.members.count > 1 { steps.append(retire) }
            if site.members.count > 2 { steps += [rename, loseDisk, restoreMember] }
            try pick(steps)()
            try outage()
        }
        if site.members.count > 1, pick([false, true]) { try loseMajority() }
    }

    // MARK: Steps

    /// Some members are down or hang for any time, and start slowly. No other node may begin to serve meanwhile.
    private func outage() throws {
        guard pick([false, false, true]) else { return }
        let victims = site.members.shuffled(using: &random).prefix(pick([1, 1, site.members.count]))
        let hangs = pick([false, true])
        let length: UInt64 = pick([300, 3_000, 14_000, 25_000])
        site.note("\(victims.map { site.nodes[$0].nodeID }) \(hangs ? "hang" : "are down") for \(length) ms")
        victims.forEach(hangs ? simulation.pause : simulation.kill)
        simulation.run(forMilliseconds: length)
        for place in victims {
            simulation.resume(place)
            simulation.start(place, loadingMilliseconds: pick([0, 50, 4_000]))
        }
        simulation.run(forMilliseconds: 4_000)
        try site.requireService(after: "an outage")
    }

    private func runAlone(_ place: Int) {
        site.hidden = [place]
        site.start(place, .neither, address())
        simulation.run(forMilliseconds: 1_500)
        simulation.kill(place)
        site.hidden = []
    }

    private func found() throws {
        site.members = Array(0..<pick([1, 1, 2, 3, 3]))
        let onceAlone = site.members.filter { _ in site.members.count > 1 && pick([false, true]) }
        onceAlone.forEach(runAlone)
        let order = site.members.shuffled(using: &random)
        for place in order {
            let others = site.members.filter { $0 != place }
            // Such a node serves while all its peers are unreachable, and a write would make it the cluster.
            site.hidden = place == order[0] && onceAlone.contains(place) ? [place] : site.hidden
            site.start(
                place, others.isEmpty ? .neither : .peers(others),
                others.isEmpty ? address() : pick([.right, .missing]))
            pause()
        }
        if !site.hidden.isEmpty { simulation.run(forMilliseconds: 2_000) }
        site.hidden = []
        try site.requireService(after: "the first start")
    }

    private func grow() throws {
        let newcomers = Array(site.outsiders.shuffled(using: &random).prefix(pick([1, 2])))
        let directories = newcomers.map { _ in pick([Directory.kept, .wiped, .onceAlone]) }
        for (place, directory) in zip(newcomers, directories) where directory != .kept {
            site.wipe(place)
            if directory == .onceAlone { runAlone(place) }
        }
        let startsLast = pick([false, false, true])
        if startsLast { site.members.forEach(simulation.kill) }
        site.firewall = pick([nil, nil, (newcomers[0], true), (newcomers[0], false)])
        site.note("firewall: \(String(describing: site.firewall))")
        for (place, directory) in zip(newcomers, directories) {
            let target = pick(site.members)
            let chained = place == newcomers[0] || !site.bound.contains(newcomers[0]) ? target : newcomers[0]
            let flags = pick([Installation.Flags.neither, .peers(site.members), .join(target), .join(chained)])
            // A kept directory may have data, which --join leaves in service, and so does --peers with a lone node.
            if case .join = flags, directory != .kept { site.bound.insert(place) }
            // A node that has a cluster serves while its peers are unreachable.
            let reachesPeers = !startsLast && (site.firewall?.place != place || site.firewall?.isOutbound == false)
            let mustWait = directory == .wiped || reachesPeers && (directory == .onceAlone || site.members.count > 1)
            if case .peers = flags, mustWait { site.bound.insert(place) }
            site.start(place, flags, address())
            pause()
        }
        if startsLast { for place in site.members { site.start(place) } }
        pause()
        try site.requireService(after: site.flags.contains(.join(newcomers[0])) ? "chained starts" : "a start")
        for place in newcomers {
            if site.firewall == nil { try outage() }
            try join(place)
            if place == newcomers.last, pick([false, false, true]) { try leave(site.members[0]) }
            try site.requireService(after: "a join")
        }
    }

    private func retire() throws {
        let place = pick(site.members)
        try leave(place)
        try site.requireService(after: "a leave")
        if pick([false, true, true]) {
            site.wipe(place)
            site.start(place, .neither)
        }
        // Members examine their listed addresses at a start, and then up to 30 s apart.
        if pick([false, true]) { site.start(pick(site.members)) }
        simulation.run(forMilliseconds: pick([4_000, 4_000, 32_000]))
        try site.requireService(after: "the reuse of a former member's address")
    }

    private func rename() throws {
        let place = pick(site.members)
        let name = site.nodes[place].nodeID
        simulation.kill(place)
        simulation.rename(place, to: name + "x")
        site.members.removeAll { $0 == place }
        site.bound.insert(place)
        let startsLast = pick([false, true])
        if startsLast { site.members.forEach(simulation.kill) }
        site.start(place, pick([.neither, .neither, .peers(site.members), .join(pick(site.members))]))
        simulation.run(forMilliseconds: 2_000)
        if startsLast { for place in site.members { site.start(place) } }
        try site.requireService(after: "a change of --node-id")
        simulation.run(forMilliseconds: 1_500)
        try site.require(simulation.reason(place).contains("--node-id \(name)"), "the old ID is not named")
        try outage()
        try join(place)
        try site.requireService(after: "the join of a renamed node")
    }

    private func loseDisk() throws {
        let place = pick(site.members)
        let name = site.nodes[place].nodeID
        site.wipe(place)
        site.members.removeAll { $0 == place }
        try site.requireService(after: "the loss of a disk")
        site.bound.insert(place)
        site.start(place, pick([.neither, .peers(site.members), .join(pick(site.members))]))
        simulation.run(forMilliseconds: 2_000)
        try join(place)
        try site.requireService(after: "the replacement of \(name)")
    }

    private func restoreOrRecover(_ place: Int) throws {
        site.note("restore or recover \(site.nodes[place].nodeID)")
        if pick([false, true]) {
            simulation.restore(backup, at: place)
        } else {
            try simulation.forceRecovery(of: place)
        }
    }

    /// The admin mistakes a restore or a recovery for the way to repair one member.
    private func restoreMember() throws {
        let place = pick(site.members)
        try restoreOrRecover(place)
        site.members.removeAll { $0 == place }
        try site.requireService(after: "the loss of a disk")
        site.bound.insert(place)
        site.start(place, pick([.peers(site.members), .join(pick(site.members))]))
        let read = try simulation.ask(.get("probe", pick([.stale, .linearizable])), at: place)
        try site.require(read.isUnavailable, "a restored member serves old values")
        // An election does not release it.
        if pick([false, true]) { site.start(pick(site.members)) }
        simulation.run(forMilliseconds: pick([2_000, 15_000]))
        try outage()
        // It learns within a second that its peers are back.
        simulation.run(forMilliseconds: 1_500)
        try follow(simulation.reason(place), for: place)
        try join(place)
        try site.requireService(after: "the replacement of a restored member")
    }

    /// A copy on another machine, with the cluster's settings.
    private func stageCopy() throws {
        let place = pick(site.outsiders)
        let name = site.nodes[place].nodeID
        site.wipe(place)
        site.nodes[place].nodeID = pick([name, site.nodes[pick(site.members)].nodeID])
        simulation.restore(backup, at: place)
        site.start(place, pick([.peers(site.members), .join(pick(site.members))]), .right)
        try site.requireServiceAlone(at: place)
        site.wipe(place)
        site.nodes[place].nodeID = name
        try site.requireService(after: "a staging copy")
    }

    private func loseMajority() throws {
        let others = site.members.dropFirst()
        let place = site.members[0]
        try restoreOrRecover(place)
        site.outsiders.forEach(simulation.kill)
        others.dropFirst(pick([0, site.members.count / 2])).forEach(simulation.kill)
        simulation.run(forMilliseconds: 3_000)
        site.start(place, .peers(Array(others)))
        try site.requireServiceAlone(at: place)
    }

    // MARK: Requests

    /// The message of a rejection.
    private func send(_ request: AdminRequest) throws -> String? {
        let ready = site.members.filter(simulation.isReady)
        let response = try simulation.answer(to: request, at: pick(ready.isEmpty ? site.members : ready))
        site.note("\(request): \(response)")
        return if case .refused(let refusal) = response { refusal.message } else { nil }
    }

    private func leave(_ place: Int) throws {
        for _ in 0..<3 {
            guard let message = try send(.leave(nodeID: site.nodes[place].nodeID)) else {
                return site.members.removeAll { $0 == place }
            }
            try site.require(message.lowercased().contains("retry"), "a leave is rejected for good")
            simulation.run(forMilliseconds: 2_000)
        }
        try site.require(false, "retrying a leave does not work")
    }

    private func join(_ place: Int) throws {
        let node = site.nodes[place]
        func state() -> [InstanceID?] {
            let member = site.leader.flatMap { site.nodes[$0].replica?.raft.configuration.member(named: node.nodeID) }
            return [node.replica?.identity.instance, member?.instance]
        }
        for _ in 0..<6 {
            let before = state()
            guard let message = try send(.join(node)) else {
                site.bound.remove(place)
                return site.members.append(place)
            }
            // A node with --join sends requests of its own.
            try site.require(state() == before || node.joinSettings != nil, "a rejection has changed something")
            try follow(message, for: place)
        }
        try site.require(false, "the advice does not lead to a join")
    }

    private func follow(_ advice: String, for place: Int) throws {
        if let name = advice.firstMatch(of: /raftctl leave (\w+)/)?.1 {
            _ = try send(.leave(nodeID: String(name)))
        } else if let name = advice.firstMatch(of: /raftctl replace (\w+)/)?.1 {
            _ = try send(.replace(nodeID: String(name), instance: .none))
        } else if advice.contains("move its data directory away") {
            site.wipe(place)
            site.start(place)
        } else if advice.contains("firewall"), site.firewall != nil {
            site.firewall = nil
        } else if let name = advice.firstMatch(of: /estart (\w+) with an --advertise-addr/)?.1 {
            for node in site.nodes where node.nodeID == name { site.start(node.place, nil, .right) }
            try site.requireService(after: "a change of --advertise-addr")
        } else if advice.contains("without --peers") {
            site.bound.remove(place)
            site.start(place, .neither)
        } else {
            simulation.run(forMilliseconds: 1_000)
        }
    }
}
