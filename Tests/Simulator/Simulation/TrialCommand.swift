import Bytes
import Raft

/// Runs trials one after the other, up to the first promise that is broken.
struct TrialCommand {
    let options: TrialOptions
    /// Takes a line that must be out before the next step.
    let note: (String) -> Void

    func run() -> Int32 {
        var total = Summary.none
        for trial in options.trials {
            // Should the run trap, this line tells how to have it again.
            note("running: \(options.reproduction(of: trial))")
            let simulation = Simulation(trial.settings, seed: trial.seed)
            do throws(Violation) {
                let summary = try trial.run(simulation)
                print("seed \(trial.seed): \(trial.settings.founders ?? 0) nodes, \(summary)")
                total += summary
            } catch {
                print(log(of: simulation) + "seed \(trial.seed): VIOLATION: \(error)")
                print("reproduce: \(options.reproduction(of: trial))")
                return 1
            }
            print(log(of: simulation), terminator: "")
        }
        print(options.isJSON ? json(total) : table(total))
        return 0
    }

    private func log(of simulation: Simulation) -> String {
        options.hasLog ? simulation.reports.map { $0 + "\n" }.joined() : ""
    }

    private func table(_ total: Summary) -> String {
        let rows = total.faultRows + total.counters.rows
        let lines = rows.map { row in "  \(row.name): \(row.count)" }
        return (["seed \(options.seed), \(total.runs) runs: \(total)"] + lines).joined(separator: "\n")
    }

    private func json(_ total: Summary) -> String {
        func object(_ rows: [(name: String, count: Int)]) -> JSONValue {
            .object(JSONObject(rows.map { JSONObject.Member(key: $0.name, value: JSONValue(UInt64($0.count))) }))
        }
        let sums: [(name: String, count: Int)] = [
            ("runs", total.runs), ("virtual milliseconds", Int(total.virtualMilliseconds)),
            ("crashes", total.crashes), ("acknowledged writes", total.acknowledgedWrites),
            ("unknown writes", total.unknownWrites), ("linearizable reads", total.linearizableReads),
            ("stale reads", total.staleReads),
        ]
        let document = JSONObject([
            JSONObject.Member(key: "sums", value: object(sums)),
            JSONObject.Member(key: "faults", value: object(total.faultRows)),
            JSONObject.Member(key: "events", value: object(total.counters.rows)),
        ])
        return String(decoding: JSONValue.object(document).encoded, as: UTF8.self)
    }
}

/// The arguments of `raftsim` for runs of clusters.
struct TrialOptions {
    enum Mode { case run, plan }

    static let runMilliseconds: UInt64 = 20_000
    /// Machines beside the cluster that join it and leave it in a run with faults.
    static let spares = 2

    let mode: Mode
    private(set) var seed: UInt64 = 1
    private var count = 1
    private var nodes: ClosedRange<Int> = 3...3
    private var hasFaults = false
    /// The beginning of the names of the only kinds of faults; empty for all.
    private var only = ""
    private var skipped: Set<Int> = []
    private var isWithoutSync = false
    private var moves = false
    private(set) var isJSON = false
    private(set) var hasLog = false

    /// - Returns: `nil` when they make no sense.
    init?(_ arguments: [String]) {
        switch arguments.first {
        case "run": mode = .run
        case "plan":
            mode = .plan
            hasFaults = true
        default: return nil
        }
        var rest = arguments.dropFirst()
        while let flag = rest.popFirst() {
            guard take(flag, &rest) else { return nil }
        }
    }

    private mutating func take(_ flag: String, _ rest: inout ArraySlice<String>) -> Bool {
        switch (mode, flag) {
        case (_, "--seed"): return set(\.seed, rest.popFirst().flatMap { UInt64($0) })
        case (.run, "--runs"):
            return set(\.count, rest.popFirst().flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil })
        case (_, "--nodes"): return set(\.nodes, rest.popFirst().flatMap(TrialOptions.range))
        case (.run, "--faults"): hasFaults = true
        case (.run, "--moves"): moves = true
        case (.run, "--skip"): return set(\.skipped, rest.popFirst().flatMap(TrialOptions.numbers))
        case (.run, "--json"): isJSON = true
        case (.run, "--log"): hasLog = true
        case (_, "--only"): return set(\.only, rest.popFirst()) && faults.kinds != []
        case (.run, "--without-sync"): isWithoutSync = true
        default: return false
        }
        return true
    }

    private mutating func set<Value>(_ path: WritableKeyPath<TrialOptions, Value>, _ value: Value?) -> Bool {
        guard let value else { return false }
        self[keyPath: path] = value
        return true
    }

    /// `5` or `5-7`.
    private static func range(_ text: String) -> ClosedRange<Int>? {
        let ends = text.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) }
        guard let first = ends.first ?? nil, let last = ends.last ?? nil, ends.count <= 2, first <= last else {
            return nil
        }
        return first...last
    }

    /// `3,7-9`.
    private static func numbers(_ text: String) -> Set<Int>? {
        var numbers: Set<Int> = []
        for part in text.split(separator: ",") {
            guard let range = range(String(part)), range.count < 100_000 else { return nil }
            numbers.formUnion(range)
        }
        return numbers
    }

    // MARK: What is to be run

    var trials: [Trial] {
        (0..<count).map { place in
            var trial = Trial(seed: seed + UInt64(place), faults: faults)
            let founders = founders(seed: trial.seed)
            trial.settings.nodes = founders + (faults.kinds?.contains(.join) ?? true ? TrialOptions.spares : 0)
            trial.settings.founders = founders
            trial.settings.ignoresSync = isWithoutSync
            // Nothing of what a disk without syncs was given survives: no half of it that a checksum would tell.
            trial.settings.tearsWrites = !isWithoutSync
            trial.settings.moves = moves
            trial.skipped = skipped
            return trial
        }
    }

    /// Small clusters are the more frequent ones.
    private func founders(seed: UInt64) -> Int {
        var random = SeededRandom(seed: seed ^ 0x6E6F_6465)
        return min(Int.random(in: nodes, using: &random), Int.random(in: nodes, using: &random))
    }

    private var faults: Trial.Faults {
        let all: [FaultKind]? = hasFaults ? nil : []
        return Trial.Faults(kinds: only.isEmpty ? all : FaultKind.named(only), milliseconds: Self.runMilliseconds)
    }

    /// The command that does one trial again.
    func reproduction(of trial: Trial) -> String {
        let range = nodes.count == 1 ? "\(nodes.lowerBound)" : "\(nodes.lowerBound)-\(nodes.upperBound)"
        var command = "raftsim run --seed \(trial.seed) --nodes \(range)"
        if hasFaults { command += " --faults" }
        if !only.isEmpty { command += " --only '\(only)'" }
        if moves { command += " --moves" }
        if isWithoutSync { command += " --without-sync" }
        if !skipped.isEmpty { command += " --skip " + skipped.sorted().map { "\($0)" }.joined(separator: ",") }
        return command
    }
}
