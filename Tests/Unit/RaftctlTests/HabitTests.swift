import ArgumentParser
import Bytes
import Testing

@testable import raftctl

/// Command lines in the style of other tools.
@Suite struct HabitTests {
    private func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

    private func parse(_ line: String) throws -> any ParsableCommand {
        try RaftctlCommand.parse(words(line).map { Array($0.utf8) })
    }

    @Test(arguments: [
        ("lease list a", "leases a"), ("-o json member ls", "members -o json"), ("tokens list", "token list"),
        ("members --ca c list", "members --ca c"), ("key list list", "list list"), ("backups list", "backups"),
        ("sessions list", "sessions list"), ("backup list", "backup list"), ("put key list", "put key list"),
    ])
    func aNounWithListIsItsListing(typed: String, expected: String) throws {
        #expect(try CommandPath.normalized(words(typed), root: RaftctlCommand.self) == words(expected))
    }

    @Test(arguments: ["get k -o json", "-o json get k", "-ojson get k", "get k -ojson", "-o=json get k"])
    func theOutputOptionHasAShortName(line: String) throws {
        #expect(try #require(try parse(line) as? GetCommand).cluster.output == .json)
    }

    @Test(arguments: [(49, 1, false), (50, 1, true), (99, 3, false), (100, 3, true)])
    func eventsAtALimitMayBeCut(count: Int, nodes: Int, expected: Bool) {
        let events: [JSONValue] = (0..<count).map { ["node_id": .string("n\($0 % nodes)")] }
        #expect(EventsCommand.mayBeCut(events.compactMap(\.object)) == expected)
    }
}
