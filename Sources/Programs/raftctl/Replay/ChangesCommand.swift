import ArgumentParser
import Backups
import Bytes
import Console
import Raft
import Replay
import StateMachine

/// `raftctl changes`: finds the writes that have destroyed data.
struct ChangesCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "changes", abstract: "Lists recent deletes, truncations and trims, to find one for raftctl undo.",
        discussion: """
            It replays the log from a backup. For periods without a backup, it lists the commands that are still in \
            the Raft log, but cannot count the affected items. A large delete by prefix is one row. See \
            docs/operations/runbook.md.
            """)

    @Option(help: ArgumentHelp("A duration such as 2h, or a time such as 2026-12-24T18:00Z.", valueName: "time"))
    var since: String = "1h"

    @OptionGroup var options: ChangeOptions
    @OptionGroup var cluster: ClusterOptions

    /// In Unix milliseconds; `nil` if `--since` is invalid.
    private var start: UInt64? {
        let now: UInt64 = Moment.unixMilliseconds
        return TimeArgument.milliseconds(since)
            ?? DurationText.milliseconds(since, bareUnit: 1000).map { now - min(now, $0) }
    }

    func validate() throws {
        guard let start else {
            throw ValidationError(
                "--since `\(since)` is neither a duration such as 2h, nor a time such as 2026-12-24T18:00Z")
        }
        try TimeArgument.validateZone(since, of: "--since")
        guard start <= Moment.unixMilliseconds else {
            throw ValidationError("--since `\(since)` is in the future")
        }
    }

    func run(on client: ClusterClient) throws {
        let time: UInt64 = start ?? 0
        let list = ChangeList(options.filter, since: time)
        var gaps: [String] = []
        // The rows before an error are still of use.
        defer { print(list.rows, since: time, gaps: gaps) }
        try read(from: try options.source(from: .time(time), live: client), since: time, into: list, gaps: &gaps)
    }

    private func read(from source: ReplaySource, since time: UInt64, into list: ChangeList, gaps: inout [String]) throws
    {
        var reader: LogReader?
        var next: ReplaySource.Start? = try source.start(before: .time(time), until: .latest)
        if next == nil {
            next = try source.start(including: 1)
            if let first = next?.replay.verified { gaps.append("before \(first), the oldest backup") }
        }
        while var start = next.take() {
            guard try start.reader.run(list, on: &start.replay) != .present else { return }
            reader = start.reader
            next = try source.start(including: start.reader.next)
            if let resumed = next?.replay.verified, resumed.time > time {
                gaps.append("from \(RestorePoint(start.replay.state)) to \(resumed), where the log has a gap")
            }
        }
        guard let reader = try reader.flatMap({ try $0.skipGap() ? $0 : nil }) ?? source.liveReader() else { return }
        repeat {
            var isFirst: Bool = true
            let end: LogReader.End = try reader.read { page, first in
                if isFirst, let earliest = page.times?.lowerBound, earliest > time {
                    gaps.append("just before \(RestorePoint(revision: first, time: earliest)), where the log resumes")
                }
                isFirst = false
                for entry in page.entries where entry.index >= first { list.scan(entry) }
                return true
            }
            if end == .present { return }
        } while try reader.skipGap()
    }

    private func print(_ rows: [ChangeList.Row], since time: UInt64, gaps: [String]) {
        StandardIO.endProgress()
        if cluster.output == .json {
            for row in rows { Console.say(JSONValue.object(row.fields).text) }
        } else if !rows.isEmpty {
            Console.say(TextTable([["REVISION", "TIME", "CHANGE", "KIND", "COUNT", "NAME"]] + rows.map(\.cells)).text)
        }
        if rows.isEmpty { Console.complain("found no such change since \(UTCTime.text(milliseconds: time))") }
        for gap in gaps { Console.complain("changes are not listed \(gap)") }
        if rows.contains(where: { $0.count == nil }) {
            Console.complain(
                "no backup precedes the rows without a count, so they cannot be undone: check --from or RAFTCTL_REPO")
        }
    }
}

extension ChangeList.Row {
    private var change: String {
        switch removal.action {
        case .delete: "delete"
        case .deletePrefix: "delete-prefix"
        case .deleteRange: "delete-range"
        case .truncate: "truncate"
        case .trim: "trim"
        case .overwrite: "overwrite"
        }
    }

    fileprivate var cells: [String] {
        [
            "\(point.revision)", UTCTime.text(milliseconds: point.time), change, removal.target.noun,
            count.map(String.init) ?? "-", removal.target.shown,
        ]
    }

    fileprivate var fields: JSONObject {
        var fields: JSONObject = removal.target.fields
        fields["revision"] = JSONValue(point.revision)
        fields["time"] = .string(UTCTime.text(milliseconds: point.time))
        fields["change"] = .string(change)
        fields["count"] = count.map { JSONValue(UInt64($0)) } ?? .null
        return fields
    }
}

extension ItemName {
    var noun: String { kind == .session ? "conversation" : kind.rawValue }
    var shown: String { ShownText.shown(name, limit: 1024) }

    var fields: JSONObject {
        var fields = JSONObject()
        fields["kind"] = .string(noun)
        if UTF8Text.isValid(name) {
            fields["name"] = .string(String(decoding: name, as: UTF8.self))
        } else {
            fields["name_base64"] = .string(Base64.encode(name))
        }
        return fields
    }
}
