import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl get`: prints a value, unchanged.
struct GetCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Prints the value of a key.",
        discussion: "Exit status 2 if the key does not exist.")

    @Argument(help: "The key.")
    var key: String

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let target = APIPath.key(key) + (stale ? "?consistency=stale" : "")
        let response = try client.send(HTTPClientRequest(.get, target), effect: .none)
        if try response.confirms(Absence(.key, Array(key.utf8))) {
            throw ToolFailure("\(key) does not exist", ToolExit.keyAbsent)
        }
        guard response.status == .ok else { throw ServerError(response).failure }
        switch cluster.output {
        case .table: StandardIO.emit(response.body)
        case .json:
            var entry = JSONObject()
            entry["key"] = .string(key)
            entry.setValue(response.body)
            entry["revision"] = response.revision.map { JSONValue($0) } ?? .null
            Console.say(JSONValue.object(entry).text)
        }
    }
}
