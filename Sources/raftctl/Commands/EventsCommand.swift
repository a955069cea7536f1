import ArgumentParser
import Bytes
import Console

/// `raftctl events`: what has happened lately to the cluster and its members.
struct EventsCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "events", abstract: "Shows recent events from all reachable members.",
        discussion: "Each node keeps its last 50 events until it stops. JSON output has one object per line.")

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        for event in try client.health().events.reversed() {
            let text = { (name: String) in ShownText.line(event[name]?.string) }
            switch cluster.output {
            case .table: Console.say("\(text("time"))  \(text("node_id"))  \(text("level"))  \(text("message"))")
            case .json: Console.say(JSONValue.object(event).text)
            }
        }
    }
}
