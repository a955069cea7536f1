import Backups
import Bytes
import Console
import Glibc
import StateMachine

/// The cluster, as a backup reads it.
struct BackupSource {
    let client: ClusterClient
    /// Called between the snapshot and the contents.
    let onSnapshot: (SnapshotOutline) throws -> Void

    func snapshot(into sink: any ByteSink) throws -> ReceivedSnapshot {
        let snapshot: ReceivedSnapshot = try client.snapshot(into: sink)
        try onSnapshot(snapshot.outline)
        return snapshot
    }
}

/// The result of a backup.
struct BackupReport {
    let outline: SnapshotOutline
    /// For the cluster's record; it has no credentials.
    let location: String
    /// Of the snapshot and the contents that the backup has, in bytes.
    let size: UInt64
    /// False if heap contents were left out or are missing.
    let isComplete: Bool
    /// The data that the cluster could not supply. With any, the backup is partial.
    let loss: ContentsLoss
    var lines: [String]
    var fields: JSONObject
    /// Describes the conflicting histories in its repository.
    var conflict: String?

    func print(as format: OutputFormat) {
        var document: JSONObject = fields
        document["revision"] = JSONValue(outline.revision)
        document["keys"] = JSONValue(UInt64(outline.keyCount))
        document["heaps"] = JSONValue(UInt64(outline.heapCount))
        document["size"] = JSONValue(size)
        document["complete"] = .bool(isComplete)
        document["conversations"] = JSONValue(UInt64(outline.sessionCount))
        document.add(loss)
        guard format == .table else { return Console.say(JSONValue.object(document).text) }
        Console.say(lines.joined(separator: "\n"))
        if fields["file"] == nil {
            Console.say("the backup has \(ShownText.count(outline.sessionCount, "conversation"))")
        }
    }
}

protocol BackupDestination {
    /// Writes a backup, which does not become visible if this throws.
    func write(from source: BackupSource) throws -> BackupReport
}

/// A path in a form that is meaningful on other machines.
func describeLocal(_ path: String) -> String {
    let names: [Substring] = [path.hasPrefix("/") ? "/" : "."] + path.split(separator: "/")
    // Resolves the part that exists, so that a deleted repository keeps its description.
    for count in (1...names.count).reversed() {
        guard let existing = realpath(names[..<count].joined(separator: "/"), nil) else { continue }
        defer { free(existing) }
        let resolved: [Substring] = String(cString: existing).split(separator: "/") + names[count...]
        return "/\(resolved.joined(separator: "/")) on \(hostName)"
    }
    return "\(path) on \(hostName)"
}

var hostName: String {
    var name: [CChar] = Array(repeating: 0, count: 256)
    gethostname(&name, name.count - 1)
    return String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
}
