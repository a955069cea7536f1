import ArgumentParser
import Bytes
import Console
import Glibc
import HTTP
import StateMachine
import Storage

/// `raftctl backup`: saves a snapshot of the cluster's state to a file.
struct BackupCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Saves all data as of one moment to a file, and verifies it.",
        discussion: "The cluster goes on meanwhile. See `raftctl restore` for the way back.")

    @Argument(help: "The file; it must not exist. `-` is standard output.")
    var file: String

    @Option(
        help: ArgumentHelp(
            "A folder for the contents of heaps. Only what it lacks is moved, so backups can share it.",
            valueName: "dir"))
    var contents: String?

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        if let contents { try PrivateFolder.makeAll(contents) }
        let folder = try contents.map(ChunkFolder.init)
        guard file != "-" else {
            return try check(copyContents(of: fetch(into: PrintedBackup(), client), into: folder, client))
        }
        let file = try NewFile(file)
        do {
            let state = try fetch(into: file, client)
            let copy = try copyContents(of: state, into: folder, client)
            try file.finish()
            report(state, copy)
            try check(copy)
        } catch {
            file.discard()
            throw error
        }
    }

    private func copyContents(of state: StateMachine, into folder: ChunkFolder?, _ client: ClusterClient) throws
        -> ContentsCopy?
    {
        if let folder {
            var copy = ContentsCopy()
            for (heap, chunk) in ContentsCopy.chunks(of: state, for: folder) where copy.needs(chunk, in: folder) {
                try copy.add(client.bytes(of: chunk), as: chunk, of: heap, to: folder)
            }
            try copy.finish(folder)
            return copy
        }
        let count = state.contents.heaps.count
        if count > 0 { Console.complain("the contents of \(count) heaps are not in this backup: give --contents DIR") }
        return nil
    }

    private func check(_ copy: ContentsCopy?) throws(ToolFailure) {
        guard let heaps = copy?.incomplete, !heaps.isEmpty else { return }
        throw ToolFailure(
            """
            the backup has all but the contents of \(ContentsCopy.text(heaps)): they were deleted or written meanwhile, or are on no \
            member that answers (raftctl status). Take another one; it moves only what is missing
            """)
    }

    /// Asks each node once. A partial backup is discarded, since another node's would have a different state.
    private func fetch(into file: any BackupDestination, _ client: ClusterClient) throws(ToolFailure) -> StateMachine {
        var answer: String?
        var denial: ToolFailure?
        var reason = "no node answers that has a client port"
        defer { StandardIO.endProgress() }
        for address in try client.findClientAddresses() {
            try file.clear()
            let backup = Backup(file)
            switch client.stream(HTTPClientRequest(.get, "/v1/backup"), from: address, backup.add) {
            case .complete: return try backup.finish()
            case .stopped: if let failure = backup.failure { throw failure }
            case .refused(let refusal) where refusal.isDenial:
                denial = client.nodes.access.failure(refusal, from: address)
            case .refused(let refusal): answer = "\(address) answers: \(refusal.message)"
            case .lost(let error): reason = client.nodes.access.reason(error, at: address)
            }
        }
        if let denial { throw denial }
        throw ToolFailure("no backup from \(cluster.endpoints): \(answer ?? reason)", ToolExit.unavailable)
    }

    private func report(_ state: StateMachine, _ copy: ContentsCopy?) {
        switch cluster.output {
        case .table:
            Console.say("\(state.count) keys at revision \(state.lastApplied) are in \(file)")
            guard let copy, let contents else { return }
            let count = state.contents.heaps.count - copy.incomplete.count
            Console.say("the contents of \(count) heaps are in \(contents); \(Printable.size(copy.newBytes)) were new")
        case .json:
            var object = JSONObject()
            object["file"] = .string(file)
            object["revision"] = JSONValue(state.lastApplied)
            object["keys"] = JSONValue(UInt64(state.count))
            object["new_contents_bytes"] = copy.map { JSONValue($0.newBytes) }
            Console.say(JSONValue.object(object).text)
        }
    }
}

/// The destination of a backup.
private protocol BackupDestination: AnyObject {
    /// Discards what was written so far.
    func clear() throws(ToolFailure)
    func append(_ bytes: [UInt8]) throws(ToolFailure)
}

extension NewFile: BackupDestination {}

/// A backup on standard output, which cannot be discarded.
private final class PrintedBackup: BackupDestination {
    private var isBegun = false

    func clear() throws(ToolFailure) {
        if isBegun { throw ToolFailure("the backup was cut off: what is on standard output is of no use") }
    }

    func append(_ bytes: [UInt8]) {
        isBegun = true
        Console.write(bytes)
    }
}

/// Writes a backup to its destination and verifies it at the same time.
private final class Backup {
    private(set) var failure: ToolFailure?
    private let file: any BackupDestination
    private var decoder = SnapshotDecoder()
    private var mebibytes = 0
    private var byteCount = 0 {
        didSet {
            guard byteCount >> 20 != mebibytes else { return }
            mebibytes = byteCount >> 20
            StandardIO.progress("\(mebibytes) MiB received")
        }
    }

    init(_ file: any BackupDestination) {
        self.file = file
    }

    /// - Returns: false after an error.
    func add(_ bytes: [UInt8]) -> Bool {
        do throws(ToolFailure) {
            try file.append(bytes)
            try SnapshotReader.add(bytes, to: &decoder, "the backup")
            byteCount += bytes.count
            return true
        } catch {
            failure = error
            return false
        }
    }

    func finish() throws(ToolFailure) -> StateMachine { try SnapshotReader.finish(&decoder, "the backup") }
}
