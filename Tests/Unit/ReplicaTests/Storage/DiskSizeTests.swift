import Bytes
import Foundation
import Raft
import Replica
import ReplicaTypes
import StateMachine
import Testing
import Tiers

@testable import Simulation

/// On a disk of the size that the manual advises, writes resume without an operator.
@Suite struct DiskSizeTests {
    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>) func someDisks(seed: UInt64) throws {
        try Deployment(seed: seed).run()
    }

    @Test(.extended, arguments: 13...1_000 as ClosedRange<UInt64>) func manyDisks(seed: UInt64) throws {
        try Deployment(seed: seed).run()
    }

    /// On most disks, the usual threshold makes a snapshot due before the free space does.
    @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func freeSpaceAloneMakesSnapshotsDue(seed: UInt64) throws {
        try Deployment(seed: seed, snapshotLogBytes: 1 << 30).run()
    }

    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>) func someQuotas(seed: UInt64) throws {
        try Deployment(seed: seed, hasQuota: true).run()
    }

    @Test(.extended, arguments: 13...200 as ClosedRange<UInt64>) func manyQuotas(seed: UInt64) throws {
        try Deployment(seed: seed, hasQuota: true).run()
    }

    /// Keeping space for a snapshot that cannot fit would only end the writes sooner.
    @Test(.slow) func aDiskThatIsTooSmallForASnapshotIsUsedUp() throws {
        var settings = SimulationSettings()
        settings.nodes = 1
        settings.replica.snapshotLogBytes = 1 << 30
        let simulation = try Simulation.formed(settings)
        let node = simulation.nodes[0]
        let value = String(repeating: "v", count: 1_000)
        for number in 0..<200 { try simulation.put("key-\(number)", value, at: 0) }
        node.capacity = node.disk.usedBytes + 150_000
        for number in 0..<120 {
            try simulation.put("key-\(number)", value, at: 0)
            simulation.run(forMilliseconds: 300)
        }
    }
}

/// A cluster whose clients keep overwriting a state, while a member is away for a time or restarts.
private final class Deployment {
    private var random: SeededRandom
    private let simulation: Simulation
    private let segment: Int
    private let value: [UInt8]
    private let heaps: Int
    private let clients: Int
    private let pauseMilliseconds: UInt64
    private let spare: Int
    private let advice: (state: Int, segments: Int, bytes: Int)
    /// The ratio of the default limits of queued entries to those of this cluster. The advised constant shrinks by it.
    private var scale: Int = 1
    private var capacity = 0
    private var sent = 0
    private var acknowledged = 0
    private var isWriting = true

    /// - Parameter hasQuota: true if the file system reports far more free space than the nodes may use.
    init(seed: UInt64, snapshotLogBytes: UInt64? = nil, hasQuota: Bool = false) throws {
        var random = SeededRandom(seed: seed)
        segment = random.pick([64, 128, 256]) << 10
        let state = Int(Double(segment) * pow(2, Double.random(in: -1.5...3, using: &random)))
        value = Array(repeating: UInt8(ascii: "v"), count: min(state / 4, segment / random.pick([5, 8, 16, 30])))
        heaps = state / value.count
        clients = min(heaps, random.pick([1, 4, 16]))
        pauseMilliseconds = random.pick([0, 0, 3, 30])
        spare = random.pick([0, 0, segment / 2, segment, 3 * segment])
        advice = try Self.advice(under: hasQuota ? "## Disk quotas" : "## Sizing")
        var settings = SimulationSettings()
        settings.nodes = random.pick([1, 3, 3, 3, 5])
        settings.replica.log = SegmentedLog.Settings(segmentSize: UInt64(segment), maxBatchSize: segment / 4)
        if let snapshotLogBytes { settings.replica.snapshotLogBytes = snapshotLogBytes }
        if hasQuota {
            settings.replica.snapshotEntries = random.pick([1, 20, 200, 100_000, .max])
            scale = settings.replica.maxPendingBytes / (segment * random.pick([1, 1, 4]))
            settings.replica.maxPendingBytes /= scale
            settings.replica.raft.maxInflightBytes /= scale
        }
        settings.replica.snapshotChunkBytes = 16 << 10
        // The default ratio to a segment.
        settings.replica.raft.maxBytesPerAppend = segment / 64
        simulation = try Simulation.formed(settings, seed: seed)
        for node in simulation.nodes {
            node.diskSpeed = random.pick([2, 10, 100])
            node.overstatedBytes = hasQuota ? 1 << 40 : 0
        }
        self.random = random
    }

    /// The factors in the manual's first formula after a heading.
    private static func advice(under heading: String) throws -> (state: Int, segments: Int, bytes: Int) {
        let page = URL(filePath: #filePath + "/../../../../../docs/operations/capacity.md").standardized
        let whole: String = try String(contentsOf: page, encoding: .utf8)
        let text: Substring = whole[try #require(whole.firstRange(of: heading)).upperBound...]
        let formula = try #require(
            text.firstMatch(of: /`(\d+) × \(state \+ history\) \+ (\d+) × segment(?: \+ (\d+) MiB)?`/))
        let mebibytes: Int = try #require(Int(formula.3 ?? "0"))
        return (try #require(Int(formula.1)), try #require(Int(formula.2)), mebibytes << 20)
    }

    func run() throws {
        simulation.run(forMilliseconds: 2_000)
        resize(for: heaps * value.count)
        for _ in 0..<clients { write() }
        var absent: Int?
        for _ in 0..<6 {
            let place = random.pick(Array(simulation.nodes.indices))
            if let away = absent, random.pick([false, true]) {
                simulation.start(away)
                absent = nil
            } else if absent == nil, simulation.nodes.count > 1, random.pick([false, false, true]) {
                simulation.kill(place)
                absent = place
            } else if place != absent, random.pick([false, false, true]) {
                simulation.restart(place)
            }
            for _ in 0..<capacity / value.count / 2 {
                let before = acknowledged
                try require("writes do not resume") { acknowledged > before }
            }
        }
        isWriting = false
        simulation.startAll()
        try require("a member does not recover") {
            simulation.hasConverged && simulation.nodes.allSatisfy { $0.replica?.snapshotTrouble == nil }
        }
    }

    /// The history of changes grows slowly, and the advised size with it.
    private func resize(for stateBytes: Int) {
        capacity = max(capacity, advice.state * stateBytes + advice.segments * segment + advice.bytes / scale + spare)
        for node in simulation.nodes { node.capacity = capacity }
    }

    /// It replaces heaps' tags, since the history of keys would keep all values at this scale.
    private func write() {
        guard isWriting else { return }
        sent += 1
        let tags = stride(from: 0, to: value.count, by: HeapTag.maximumValueCount).map { start in
            HeapTag(
                key: Array("\(100_000 + start)".utf8), value: Array(value[start...].prefix(HeapTag.maximumValueCount)))
        }
        let request = ClientRequest.Body.write(.heap(.init(Array("\(sent % heaps)".utf8), .replace(tags))))
        simulation.ask(request, at: random.pick(Array(simulation.nodes.indices))) { [weak self] answer in
            guard let self else { return }
            var pause: UInt64 = 50
            if case .outcome? = answer {
                acknowledged += 1
                pause = pauseMilliseconds
                resize(for: simulation.leader?.replica?.stateMachine.approximateBytes ?? 0)
            }
            simulation.after(milliseconds: pause) { [weak self] _ in self?.write() }
        }
    }

    private func require(_ failure: String, until isDone: () -> Bool) throws {
        guard !simulation.run(withinMilliseconds: 30_000, until: isDone) else { return }
        let disks = try simulation.nodes.map { node in
            "\(node.nodeID): \(try node.disk.paths.map { "\($0.suffix(14)) \(try node.disk.size(of: $0) ?? 0)" })"
        }
        let head = """
            \(simulation.troubles): \(failure), with \(heaps) values of \(value.count) bytes, \(clients) clients, \
            segments of \(segment) and disks of \(capacity)
            """
        throw Violation(([head] + disks + simulation.reports.suffix(12)).joined(separator: "\n"))
    }
}
