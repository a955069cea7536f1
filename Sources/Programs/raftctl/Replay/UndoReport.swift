import ArgumentParser
import Bytes
import Console
import Export
import Replay

/// The output of `raftctl undo`.
struct UndoReport {
    private typealias Row = (item: ItemName, result: Undo.Result)

    /// The results, in the order of the summary.
    private static let labels: [String] = [
        "restored", "unchanged", "copied", "written_again", "deleted_again", "expired", "leased", "failed",
    ]

    private let accident: Accident
    private let isDryRun: Bool
    private let format: OutputFormat
    private var rows: [Row] = []

    init(_ accident: Accident, isDryRun: Bool, as format: OutputFormat) {
        self.accident = accident
        self.isDryRun = isDryRun
        self.format = format
    }

    mutating func add(_ item: LostItem, _ result: Undo.Result) {
        rows.append((item.name, result))
        StandardIO.progress("\(rows.count) of \(accident.items.count) done")
    }

    /// `nil` if everything is back that should be.
    var failure: ToolFailure? {
        if count("failed") > 0 {
            return ToolFailure(
                "\(ShownText.count(count("failed"), "item")) cannot be restored: fix the causes above, and retry")
        }
        if let batch = accident.omittedBatch {
            return ToolFailure(
                "this prefix delete began at revision \(batch): undo that one to restore all its batches")
        }
        if !accident.heaps.isEmpty {
            return ToolFailure(
                "undo does not restore heaps or their tags: save the contents with raftctl export --heap NAME --revision N, and put them again"
            )
        }
        if count("written_again") > 0 {
            return ToolFailure(
                "kept \(ShownText.count(count("written_again"), "item")) that clients have written again: restore the lost versions under another name with --to-prefix",
                ToolExit.compareFailed)
        }
        guard rows.isEmpty else { return nil }
        guard accident.skippedQueueKeys.isEmpty else {
            return ToolFailure("these revisions changed only job queues", ToolExit.keyAbsent)
        }
        return ToolFailure(
            "these revisions deleted or overwrote no such conversation or key: see raftctl changes", ToolExit.keyAbsent)
    }

    func print(isComplete: Bool) {
        StandardIO.endProgress()
        let heaps: [ItemName] = accident.heaps.map { ItemName(.heap, $0) }
        guard format == .table else {
            var document = JSONObject()
            for label in Self.labels { document[label] = JSONValue(UInt64(count(label))) }
            document["items"] = .array(rows.map { .object($1.fields(of: $0)) })
            document["heaps"] = .array(heaps.map { .object($0.fields) })
            document["skipped_queue_keys"] = JSONValue(UInt64(accident.skippedQueueKeys.count))
            document["dry_run"] = .bool(isDryRun)
            document["complete"] = .bool(isComplete)
            return Console.say(JSONValue.object(document).text)
        }
        let listed: [Row] = rows.filter { isDryRun || $0.result != .restored && $0.result != .unchanged }
        let cells: [[String]] =
            listed.map { [$0.noun, $0.shown, $1.text(isDryRun: isDryRun)] }
            + heaps.map { [$0.noun, $0.shown, "not handled"] }
        if !cells.isEmpty { Console.say(TextTable([["KIND", "NAME", "RESULT"]] + cells).text) }
        let restored: [ItemName.Kind] = rows.filter { $0.result == .restored }.map(\.item.kind)
        let conversations: String = ShownText.count(restored.count { $0 == .session }, "conversation")
        let keys: String = ShownText.count(restored.count { $0 == .key }, "key")
        let others: [String] = Self.labels.dropFirst().filter { count($0) > 0 }.map {
            "\(count($0)) \($0.replacing("_", with: " "))"
        }
        Console.say(
            (["\(isDryRun ? "would restore" : "restored") \(conversations) and \(keys)"] + others).joined(
                separator: "; "))
        if !accident.skippedQueueKeys.isEmpty {
            Console.complain(
                "skipped \(ShownText.count(accident.skippedQueueKeys.count, "key")) of job queues, since finished jobs would run again. To restore a queue, give --prefix queues/NAME/"
            )
        }
        if count("deleted_again") > 0 {
            Console.complain("if a later delete was part of the accident, add its revision to the command")
        }
    }

    private func count(_ label: String) -> Int { rows.count { $0.result.label == label } }
}

extension Undo.Result {
    fileprivate var label: String {
        switch self {
        case .restored: "restored"
        case .unchanged, .alreadyCopied: "unchanged"
        case .copied: "copied"
        case .writtenAgain: "written_again"
        case .deletedAgain: "deleted_again"
        case .expired: "expired"
        case .leased: "leased"
        case .failed: "failed"
        }
    }

    fileprivate func text(isDryRun: Bool) -> String {
        switch self {
        case .restored: isDryRun ? "would be restored" : "restored"
        case .unchanged: "already there"
        case .copied(let name):
            "written again; \(isDryRun ? "would be" : "was") restored as \(ShownText.shown(name, limit: 1024))"
        case .alreadyCopied(let name): "written again; already there as \(ShownText.shown(name, limit: 1024))"
        case .writtenAgain: "written again"
        case .deletedAgain(let revision): "skipped: deleted again at revision \(revision)"
        case .expired: "skipped: its TTL has passed"
        case .leased: "skipped: it was attached to a lease"
        case .failed(let reason): "failed: \(ShownText.line(reason))"
        }
    }

    fileprivate func fields(of item: ItemName) -> JSONObject {
        var fields: JSONObject = item.fields
        fields["result"] = .string(label)
        switch self {
        case .copied(let name), .alreadyCopied(let name):
            fields["copy"] = .string(String(decoding: name, as: UTF8.self))
        case .deletedAgain(let revision): fields["revision"] = JSONValue(revision)
        case .failed(let reason): fields["error"] = .string(reason)
        default: break
        }
        return fields
    }
}
