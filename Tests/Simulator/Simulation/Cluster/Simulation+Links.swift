import Links
import Replica

extension Simulation {
    /// From now on, messages travel over connections and links on which size costs time, under the daemon's timeouts.
    /// Partitions still apply; random loss, duplication and reordering do not.
    /// - Parameter scale: see ``SimulatedLinks/scale``.
    public func useLinks(scale: Int) -> SimulatedLinks {
        let links: SimulatedLinks = SimulatedLinks(nodes: nodes.count, scale: scale)
        self.links = links
        step(links)
        return links
    }

    private func step(_ links: SimulatedLinks) {
        let outputs: [SimulatedLinks.Output] = links.step(network, now: now) { [nodes, now] place, peer, channel in
            guard let replica = nodes[place].replica else { return 0 }
            return replica.settings.timeouts.milliseconds(for: channel)
                + replica.timeoutExtension(for: channel, to: nodes[peer].address, now: nodes[place].clock.local(now))
        }
        for output in outputs {
            switch output {
            case .event(let event, let time): queue.add(event, at: time)
            case .progress(let place, let peer, let channel, let isSending):
                guard let instance = nodes[peer].instance else { continue }
                deliver(.slowTransfer(instance, channel, isCongested: isSending), to: place, boot: nodes[place].boot)
            }
        }
        after(milliseconds: 1) { $0.step(links) }
    }
}
