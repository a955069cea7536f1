import Backups
import Bytes
import Raft
import Replay
import StateMachine

/// Clusters, their copies and their successors, which write to two repositories in a random order.
final class RecoveryModel {
    /// The key's value and the heap's chunk after each write of one history. No two writes have the same value.
    final class Journal {
        var writes: [(revision: LogIndex, value: String, heap: UInt8?)]

        init(_ past: Journal? = nil, through revision: LogIndex = .max) {
            writes = past?.writes.filter { $0.revision <= revision } ?? []
        }

        func has(_ state: StateMachine) -> Bool {
            let write = writes.last { $0.revision <= state.lastApplied }
            return state.get([0x6B])?.value == write.map { Array($0.value.utf8) }
                && SnapshotOutline(state).chunks() == (write?.heap.map { [Source.chunk($0)] } ?? [])
        }
    }

    struct Machine {
        let world: LogWorld
        let journal: Journal
        var shipper: Shipper
    }

    struct Violation: Error, CustomStringConvertible {
        let description: String
    }

    private struct Outage: Error {}

    private enum Step: CaseIterable {
        case write, ship, backUp, backUpOffSite, prune, takeOver, compact, failListing
        case saveImage, rollBack, copy, recover, restore, loseObject, loseLog, readWhileCompacting
    }

    let bucket = Bucket()
    let offSite = Bucket()
    var random: SeededRandom
    /// Production, and then its copy.
    private(set) var machines: [Machine] = []
    private(set) var journals: [Journal] = []
    private(set) var now: UInt64 = 1_000_000
    private(set) var hasLosses = false
    /// True once a backup or a segment of an abandoned or copied disk may be taken for one of the current chain.
    private(set) var mayConflict = false
    private var image: (source: Source, journal: Journal)?
    private var trace: [String]

    init(seed: UInt64) {
        random = SeededRandom(seed: seed)
        trace = ["seed \(seed)"]
        machines = [start(LogWorld().source, Journal())]
    }

    func run() throws {
        do {
            try ship(intervals: 2)
            try perform(.saveImage, on: 0)
            // Each run omits some kinds of steps, so that the others meet more often.
            let steps: [Step] =
                Step.allCases.filter { pick(0...3) > ($0 == .recover || $0 == .restore ? 2 : 0) } + [
                    .write, .ship, .ship,
                ]
            for _ in 0..<12 { try perform(pick(steps), on: pick(machines.indices)) }
            try checkReportedMoments()
            try settle()
            try allowingHiddenDivergence(checkSettled)
        } catch {
            let objects = [Folder.backups, .log, .lists].flatMap { bucket[$0].keys.sorted() }.joined(separator: "\n")
            throw Violation(description: "\(error): \(trace.joined(separator: ", "))\n\(objects)")
        }
    }

    func pick<Choices: Collection>(_ choices: Choices) -> Choices.Element {
        choices[choices.index(choices.startIndex, offsetBy: Int.random(in: 0..<choices.count, using: &random))]
    }

    /// Lets the shippers notice all that has happened.
    func settle() throws {
        for _ in 0..<4 {
            now += 61_000
            machines.indices.forEach(write)
            try ship(intervals: 2)
            let isSettled = machines.allSatisfy {
                $0.world.shipping?.restorableRevision ?? 0 >= $0.journal.writes.last?.revision ?? 0
                    && (machines.count == 1
                        || $0.world.shipping?.latest.host.hasSuffix(BackupState.conflictNote) == true)
            }
            if isSettled { return }
        }
    }

    /// The machine, a moment later.
    func at(_ place: Int) -> LogWorld {
        now = machines.reduce(now) { max($0, $1.world.source.time) } + 10
        machines[place].world.source.time = now
        return machines[place].world
    }

    private func perform(_ step: Step, on place: Int) throws {
        trace.append("\(step) \(place)")
        let world = at(place)
        switch step {
        case .write: for _ in 0..<pick([1, 1, 8]) { write(on: place) }
        case .ship:
            write(on: place)
            try world.run(machines[place].shipper)
        case .backUp: try world.backUp()
        case .backUpOffSite: try at(0).backUp(to: Repository(MemoryStore(offSite)))
        case .prune: try checkPrune(by: world, in: place == 0 && pick(0...3) == 0 ? offSite : bucket)
        case .takeOver: machines[place].shipper = world.newShipper(on: pick(["a", "b"]))
        case .compact: world.firstIndex = max(world.firstIndex, world.revision)
        case .failListing: try failListing(on: place)
        case .saveImage: image = (Source(copying: at(0).source), Journal(machines[0].journal))
        case .rollBack, .copy: try startImage(replacingProduction: step == .rollBack)
        case .recover: try succeed(at(0).source.state, machines[0].journal)
        case .restore:
            guard let restored = try? at(0).restore(.latest) else { return }
            try succeed(restored.state, try journal(of: restored))
        case .loseObject:
            let folder: Folder = pick([.log, .log, .lists, .backups])
            if !bucket[folder].isEmpty { bucket[folder][pick(bucket[folder].keys.sorted())] = nil }
            hasLosses = true
        case .loseLog:
            try checkLossOfLog(world)
            hasLosses = true
        case .readWhileCompacting: if !hasLosses, !mayConflict { try readWhileCompacting() }
        }
    }

    private func write(on place: Int) {
        let (world, journal) = (at(place), machines[place].journal)
        let value = "\(now)"
        journal.writes.append((world.put(value), value, journal.writes.last?.heap))
        guard pick(0...5) == 0 else { return }
        let heap: UInt8 = pick(1...3)
        journal.writes.append((world.putHeap(heap), value, heap))
    }

    private func ship(intervals: Int) throws {
        for _ in 0..<intervals {
            for place in machines.indices { try at(place).run(machines[place].shipper) }
        }
    }

    private func start(_ source: Source, _ journal: Journal) -> Machine {
        let world = LogWorld(source, bucket, shippers: UInt64(journals.count) * 100)
        world.recordsBackups = true
        journals.append(journal)
        return Machine(world: world, journal: journal, shipper: world.newShipper())
    }

    private func startImage(replacingProduction: Bool) throws {
        guard let image, machines.count == 1 else { return }
        let machine = start(Source(copying: image.source), Journal(image.journal))
        let isShippedBeyond = machine.world.segments.contains {
            $0.chain == machine.world.shipping?.latest.chain && $0.end.revision > machine.world.revision
        }
        mayConflict = mayConflict || !replacingProduction || !isShippedBeyond
        machines = replacingProduction ? [machine] : machines + [machine]
        write(on: machines.count - 1)
    }

    private func succeed(_ state: StateMachine, _ journal: Journal) throws {
        let source = Source(cluster: UInt64(journals.count) + 1, succeeding: state)
        _ = at(0)
        machines = [start(source, Journal(journal, through: state.lastApplied))]
        try ship(intervals: 2)
        image = (Source(copying: source), Journal(machines[0].journal))
    }

    private func failListing(on place: Int) throws {
        var remaining = pick(0...8)
        let store = MemoryStore(bucket) { step in
            guard step.hasPrefix("list") else { return }
            remaining -= 1
            if remaining == -1 { throw Outage() }
        }
        do {
            try at(place).run(machines[place].shipper, to: Repository(store))
            try checkPrune(by: at(place), in: bucket, through: Repository(store))
        } catch is Outage {}
    }

    /// As an undo does, while the cluster ships and compacts its log.
    private func readWhileCompacting() throws {
        let world = at(0)
        write(on: 0)
        try world.run(machines[0].shipper)
        guard world.shipping?.restorableRevision == world.revision - 1 else { return }
        let reader = try world.restore(.latest, isLive: true).reader
        write(on: 0)
        try world.run(machines[0].shipper)
        world.firstIndex = (world.shipping?.latest.through ?? 0) + 1
        let end = try reader.read { _, _ in true }
        try require(end == .present, "a false gap: \(end)")
    }
}
