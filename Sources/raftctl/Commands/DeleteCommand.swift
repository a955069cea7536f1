import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl del`: deletes a key.
struct DeleteCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "del", abstract: "Deletes a key. Succeeds if the key does not exist.",
        discussion: "Exit status 3 if --if-revision does not match, 75 if the outcome is unknown.",
        aliases: ["delete"])

    @Argument(help: "The key.")
    var key: String

    @OptionGroup var write: WriteOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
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
}
