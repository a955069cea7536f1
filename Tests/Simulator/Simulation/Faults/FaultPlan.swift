import Bytes
import Raft

/// The faults of a run, decided before it begins. Leaving one out does not change the others.
public struct FaultPlan: Sendable {
    /// A fault and when it happens, in milliseconds from the start.
    public struct Item: Sendable, CustomStringConvertible {
        /// The number in the order of time, from 1.
        public let number: Int
        public let time: UInt64
        /// The duration in milliseconds; for what ends a process, until it starts again.
        public let duration: UInt64
        public let fault: Fault

        public var description: String {
            "\(number). at \(time) ms, for \(duration) ms, \(fault.kind.rawValue): \(fault)"
        }
    }

    public private(set) var items: [Item]

    /// A plan of faults in any order.
    init(_ faults: [(time: UInt64, duration: UInt64, fault: Fault)]) {
        // A stable order: those of one moment keep theirs.
        let sorted = faults.enumerated().sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }
        items = sorted.enumerated().map { place, entry in
            let (time, duration, fault) = entry.element
            return Item(number: place + 1, time: time, duration: duration, fault: fault)
        }
    }

    /// The plan without these numbers; the others keep theirs.
    public func skipping(_ numbers: Set<Int>) -> FaultPlan {
        var plan = self
        plan.items.removeAll { numbers.contains($0.number) }
        return plan
    }
}

extension FaultPlan {
    /// The faults that a seed leads to: one stream of chance for each kind decides whether it happens, and how often.
    /// - Parameters:
    ///   - nodes: how many machines there are; the first `founders` of them form the cluster.
    ///   - milliseconds: how long the run is.
    ///   - only: the kinds that happen whatever the seed is, and more often than among others.
    init(seed: UInt64, nodes: Int, founders: Int, milliseconds: UInt64, only: [FaultKind]? = nil) {
        var faults: [(time: UInt64, duration: UInt64, fault: Fault)] = []
        for (place, kind) in FaultKind.allCases.enumerated() {
            var random = SeededRandom(seed: seed &* 1_000_003 &+ UInt64(place) &+ 1)
            // discarded: the first number of neighbouring seeds tells too much of the next
            _ = random.next()
            guard only?.contains(kind) ?? (Int.random(in: 0..<100, using: &random) < kind.percent) else { continue }
            let gap = only == nil ? kind.shortestGap * UInt64.random(in: 1...4, using: &random) : kind.shortestGap / 2
            var time = UInt64.random(in: 100...gap + 100, using: &random)
            while time < milliseconds {
                var next = RandomFaults(random: random, nodes: nodes, founders: founders)
                let fault = next.fault(of: kind)
                let duration = next.duration(of: kind)
                random = next.random
                faults.append((time, duration, fault))
                // One of a kind at a time.
                time += duration + UInt64.random(in: 1...2 * gap, using: &random)
            }
        }
        self.init(faults)
    }
}
