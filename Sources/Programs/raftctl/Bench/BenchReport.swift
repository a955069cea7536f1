import Bytes
import Load

/// The results of a benchmark, for output.
struct BenchReport {
    let workload: WorkloadKind
    let plan: LoadPlan
    let result: LoadResult
    let check: WriteCheck.Verdict?
    /// The IDs of the nodes that have received requests.
    let loaded: [String]
    let data: any BenchData
    let isInterrupted: Bool
    let showsTimeline: Bool
    let history: BenchHistory?

    private static let percentiles: [(name: String, fraction: Double)] = [
        ("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p99.9", 0.999), ("p99.99", 0.9999),
    ]

    /// The kinds of requests that were sent.
    private var kinds: [(name: String, latency: LatencyHistogram)] {
        let hasWrites = plan.readPercent < 100 || result.writes.count > 0
        let writes = hasWrites ? [("\(workload.writeNoun)s", result.writes)] : []
        return result.reads.count > 0 ? writes + [("reads", result.reads)] : writes
    }

    private func perSecond(_ latency: LatencyHistogram) -> Double {
        result.seconds > 0 ? Double(latency.count) / result.seconds : 0
    }

    var text: String {
        let rate = plan.rate == 0 ? "no rate limit" : "\(plan.rate) \(workload.operationNoun)s/s offered"
        var lines = [
            "\(ShownText.count(plan.connections, "connection")), \(rate), \(ShownText.count(plan.items, workload.itemNoun)), values of \(plan.valueSize) bytes",
            "answered      \(result.writes.count + result.reads.count) of \(result.sent) requests in \(BenchReport.fixed(result.seconds, 2)) s",
        ]
        for (name, latency) in workload == .sessions ? kinds + [("turns", result.operations)] : kinds {
            let percentiles = BenchReport.percentiles.map {
                "\($0.name) \(milliseconds(latency.percentile($0.fraction)))"
            }
            lines.append(Self.row(name, "\(BenchReport.fixed(perSecond(latency), 0))/s"))
            lines.append(
                "  latency ms  " + (percentiles + ["max \(milliseconds(latency.max))"]).joined(separator: "  "))
        }
        if let last = result.backlog.last, let highest = result.backlog.max() {
            lines.append(Self.row("backlog", "\(last) at the end, at most \(highest)"))
        }
        lines.append(Self.row("errors", Self.list(result.errors)))
        if plan.idempotencyPrefix != nil { lines.append(Self.row("retries", Self.list(result.retries))) }
        lines.append("leader changes seen: \(result.leaderChanges)")
        lines.append("load sent to  \(loaded.joined(separator: ", "))")
        lines += data.tallies.map { Self.row("\($0.noun)s", $0.text(cleanupCommand: data.cleanupCommand)) }
        if let check {
            lines += describe(check)
            let hashed: String = check.checkedByHash.joined(separator: ", ")
            if !hashed.isEmpty { lines.append("  by state hash, for lack of a reachable client port: \(hashed)") }
            lines += check.skipped.map { "  skipped: \($0)" }
        }
        if isInterrupted, check == nil { lines.append("check         skipped: the run was interrupted") }
        return lines.joined(separator: "\n")
    }

    private static func row(_ name: String, _ text: String) -> String {
        name + String(repeating: " ", count: 14 - name.count) + text
    }

    private static func list(_ failures: [String: Int]) -> String {
        let kinds = failures.sorted { $0.key < $1.key }.map { "\($0.key): \($0.value)" }
        return kinds.isEmpty ? "none" : kinds.joined(separator: ", ")
    }

    private func describe(_ check: WriteCheck.Verdict) -> [String] {
        if check.isClean {
            return ["check         every acknowledged write is on \(check.checked.joined(separator: ", "))"]
        }
        let counts = data.checkedKinds.map {
            "\(ShownText.count(check.discrepancies.count(of: $0), "acknowledged write")) \($0.rawValue)"
        }
        var lines = ["check FAILED  \(counts.joined(separator: ", "))"]
        lines += check.discrepancies.examples.map { "  \($0)" }
        if !check.checked.isEmpty { lines.append("  checked: \(check.checked.joined(separator: ", "))") }
        lines += check.unreachable.map { "  not checked: \($0)" }
        return lines
    }

    /// The reason for an early end of the run; otherwise null.
    private var stopReason: JSONValue {
        if result.spaceError != nil { return .string("full") }
        if result.isAbandoned { return .string("failing") }
        return isInterrupted ? .string("interrupted") : .null
    }

    var json: String {
        var writer = JSONWriter()
        writer.beginObject()
        pair("workload", .string(workload.rawValue), &writer)
        pair("connections", plan.connections, &writer)
        pair("rate", plan.rate, &writer)
        pair("sent", result.sent, &writer)
        pair("seconds", result.seconds, &writer)
        for (name, latency) in kinds + [("operations", result.operations)] {
            writer.key(name)
            writer.beginObject()
            pair("answered", Int(latency.count), &writer)
            pair("per_second", perSecond(latency), &writer)
            pairs(of: latency, &writer)
            writer.endObject()
        }
        pair("acknowledged", Int(result.writes.count), &writer)
        pair("errors", result.errors, &writer)
        if plan.idempotencyPrefix != nil { pair("retries", result.retries, &writer) }
        pair("leader_changes", result.leaderChanges, &writer)
        if let check {
            for kind in data.checkedKinds { pair(kind.rawValue, check.discrepancies.count(of: kind), &writer) }
            pair("nodes_checked", check.checked.count, &writer)
            pair("nodes_unreachable", check.unreachable.count, &writer)
            pair("checked", .array(check.checked.map(JSONValue.string)), &writer)
            pair("checked_by_hash", .array(check.checkedByHash.map(JSONValue.string)), &writer)
            pair("not_checked", .array(check.unreachable.map(JSONValue.string)), &writer)
            pair("skipped", .array(check.skipped.map(JSONValue.string)), &writer)
        }
        pair("loaded", .array(loaded.map(JSONValue.string)), &writer)
        for tally in data.tallies {
            pair("\(tally.noun)s_left", tally.left, &writer)
            pair("\(tally.noun)s_deleted", tally.deleted, &writer)
        }
        pair("stopped", stopReason, &writer)
        pair("longest_gap_ms", Double(result.longestGap.count) / 1_000_000, &writer)
        pair("longest_gap_at_ms", Double(result.longestGap.lowerBound) / 1_000_000, &writer)
        if result.gaps != nil || history != nil { pair("started_at_ns", JSONValue(result.startedAt), &writer) }
        if let history { pair("history", history.document, &writer) }
        if let gaps = result.gaps {
            pair("gaps_ns", .array(gaps.map { .array([JSONValue($0.lowerBound), JSONValue($0.upperBound)]) }), &writer)
        }
        if let intervals = result.intervals { pair("intervals", .array(intervals.map(Self.document)), &writer) }
        if showsTimeline {
            pair("timeline", .array(result.timeline.map { JSONValue(UInt64($0)) }), &writer)
            pair("backlog", .array(result.backlog.map { JSONValue(UInt64($0)) }), &writer)
        }
        writer.endObject()
        return String(decoding: writer.bytes, as: UTF8.self)
    }

    private static func document(of interval: LoadResult.Interval) -> JSONValue {
        let latencies = interval.latencies.sorted { $0.key < $1.key }
        return [
            "latencies_ns": .array(latencies.map { [JSONValue($0.key), JSONValue(UInt64($0.value))] }),
            "failed": JSONValue(UInt64(interval.failed)), "retried": JSONValue(UInt64(interval.retried)),
        ]
    }

    private func pair(_ name: String, _ counts: [String: Int], _ writer: inout JSONWriter) {
        writer.key(name)
        writer.beginObject()
        for (kind, count) in counts.sorted(by: { $0.key < $1.key }) { pair(kind, count, &writer) }
        writer.endObject()
    }

    private func pairs(of latency: LatencyHistogram, _ writer: inout JSONWriter) {
        for (percentile, fraction) in BenchReport.percentiles {
            pair(percentile.filter { $0 != "." } + "_ms", Double(latency.percentile(fraction)) / 1_000_000, &writer)
        }
        pair("max_ms", Double(latency.max) / 1_000_000, &writer)
    }

    private func pair(_ name: String, _ number: Int, _ writer: inout JSONWriter) {
        writer.key(name)
        writer.value(number)
    }

    private func pair(_ name: String, _ number: Double, _ writer: inout JSONWriter) {
        writer.key(name)
        writer.value(number)
    }

    private func pair(_ name: String, _ value: JSONValue, _ writer: inout JSONWriter) {
        writer.key(name)
        value.write(to: &writer)
    }

    private func milliseconds(_ nanoseconds: UInt64) -> String { BenchReport.fixed(Double(nanoseconds) / 1_000_000, 2) }

    /// `value` with `places` decimal places.
    private static func fixed(_ value: Double, _ places: Int) -> String {
        let scale = (0..<places).reduce(1.0) { scale, _ in scale * 10 }
        let scaled = UInt64((value * scale).rounded())
        guard places > 0 else { return String(scaled) }
        let fraction = String(scaled % UInt64(scale))
        return "\(scaled / UInt64(scale))." + String(repeating: "0", count: places - fraction.count) + fraction
    }
}
