import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl del`: deletes a key, or all keys with a prefix.
struct DeleteCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "del", abstract: "Deletes a key, or all keys with a prefix. Succeeds if none exists.",
        discussion: """
            A prefix is deleted in batches of up to 10,000 keys. Exit status 3 if --if-revision does not match, 75 if \
            the outcome is unknown.
            """,
        aliases: ["delete"])

    @Argument(help: "The key, or with --prefix a non-empty prefix.")
    var key: String

    @Flag(help: "Delete all keys that begin with the argument.")
    var prefix: Bool = false

    @Flag(help: "With --prefix, list what would be deleted, without changing anything.")
    var dryRun: Bool = false

    @OptionGroup var write: WriteOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard prefix || !dryRun else { throw ValidationError("--dry-run needs --prefix") }
        guard prefix else { return }
        // An unset shell variable must not delete every key.
        guard !key.isEmpty else { throw ValidationError("the prefix is empty, which would match every key") }
        try write.validateForPrefix(of: "key")
    }

    func run(on client: ClusterClient) throws {
        guard !prefix else {
            let target: String = "/v1/kv?prefix=\(RequestTarget.percentEncoded(key.utf8))"
            if dryRun {
                let list = PagedList(target: "\(target)&values=false", member: "entries", isStale: false)
                try previewDeletion(of: list, noun: "key", on: client) { $0.object.map(EntryText.key) ?? [] }
            } else {
                try deleteInBatches(target, of: "key", write, on: client)
            }
            return warnOfThreads(on: client)
        }
        let request = HTTPClientRequest(.delete, APIPath.key(key), headers: write.headers)
        let document = try client.send(request, effect: .once).document()
        switch cluster.output {
        case .table:
            let isDeleted = document["deleted"]?.bool ?? false
            Console.say(
                isDeleted ? "\(key) deleted at revision \(document["revision"]?.uint64 ?? 0)" : "\(key) did not exist")
        case .json: Console.say(JSONValue.object(document).text)
        }
    }

    private func warnOfThreads(on client: ClusterClient) {
        let checkpoints = "langgraph/checkpoints/"
        guard checkpoints.hasPrefix(key) || key.hasPrefix(checkpoints) else { return }
        let logs = PagedList(target: "/v1/sessions?prefix=langgraph/", member: "sessions", isStale: false)
        // discarded: a token that may not list the logs gets the warning too
        guard (try? logs.forEach(on: client, limit: 1) { _ in })?.count != 0 else { return }
        Console.complain(
            """
            warning: deleting keys misses the LangGraph threads that are session logs. Delete one with the saver's \
            delete_thread(). `raftctl session delete --prefix langgraph/` deletes all, and any other log there
            """)
    }
}
