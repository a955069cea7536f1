import Links
import Raft

@testable import Simulation

/// A way in which a machine fails without stopping cleanly.
enum PartialFault: CaseIterable {
    case incoming, newIncoming, outgoing, newOutgoing
    case stalledControl, stalledLog, stalledWrites, stalledReads
    case largePackets, largeSent, largeReceived, cutLink
    case hungDisk, readOnlyDisk, mountedOver
    case noDescriptors, tenthOfACore

    /// Breaks the nodes now, and repairs them later.
    /// - Parameter peer: the other end of a cut link.
    func hit(_ nodes: [Int], peer: Int, of simulation: Simulation, forMilliseconds duration: UInt64) {
        let (start, end) = (simulation.now, simulation.now.advanced(byMilliseconds: duration))
        simulation.links?.drops = { [unowned simulation] in
            simulation.now < end && drops($0, of: nodes, peer: peer, since: start)
        }
        for place in nodes {
            switch self {
            case .hungDisk: simulation.nodes[place].diskHangsUntil = end
            case .readOnlyDisk: simulation.nodes[place].failsNextSync = true
            // The daemon exits, and cannot use its disk until the mount is gone.
            case .mountedOver: simulation.after(milliseconds: 1_000) { $0.kill(place) }
            case .tenthOfACore:
                for time in stride(from: 0, to: duration, by: 100) {
                    simulation.after(milliseconds: time) { $0.pause(place) }
                    simulation.after(milliseconds: time + 90) { $0.resume(place) }
                }
            default: break
            }
            simulation.after(milliseconds: duration) {
                $0.nodes[place].failsNextSync = false
                if !$0.nodes[place].isRunning { $0.start(place) }
            }
        }
    }

    private func drops(_ traffic: SimulatedLinks.Traffic, of nodes: [Int], peer: Int, since start: Instant) -> Bool {
        let (isIncoming, isOutgoing) = (nodes.contains(traffic.server), nodes.contains(traffic.client))
        guard isIncoming || isOutgoing else { return false }
        let isNew = traffic.connectedAt > start
        return switch self {
        case .incoming: isIncoming
        case .newIncoming: isIncoming && isNew
        case .outgoing: isOutgoing
        case .newOutgoing: isOutgoing && isNew
        case .noDescriptors: isNew
        case .stalledControl: !isNew && traffic.channel == .control
        case .stalledLog: !isNew && traffic.channel == .log
        case .stalledWrites: !isNew && traffic.channel == .propose
        case .stalledReads: !isNew && traffic.channel == .read
        case .largePackets: traffic.byteCount > 1_420
        case .largeSent: traffic.byteCount > 1_420 && (traffic.isResponse ? isIncoming : isOutgoing)
        case .largeReceived: traffic.byteCount > 1_420 && (traffic.isResponse ? isOutgoing : isIncoming)
        case .cutLink: traffic.client == peer || traffic.server == peer
        case .hungDisk, .readOnlyDisk, .mountedOver, .tenthOfACore: false
        }
    }
}
