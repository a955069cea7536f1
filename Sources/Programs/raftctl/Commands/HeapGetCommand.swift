import ArgumentParser
import Console

/// `raftctl heap get`: reads the contents of a heap.
struct HeapGetCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Downloads the contents of a heap, and verifies their digest.",
        discussion: "Exit status 2 if the heap has no contents, 3 if it is overwritten during the download.")

    @Argument(help: "The heap.")
    var heap: String

    @Argument(help: "The output file, which must not exist; `-` for standard output.")
    var file = "-"

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        guard file != "-" else { return try client.download(heap, isStale: stale) { Console.write($0) } }
        let output = try NewFile(file)
        do {
            try client.download(heap, isStale: stale, output.append)
            try output.finish()
        } catch {
            output.discard()
            throw error
        }
        reportDone("\(heap) saved to \(file)")
    }
}
