import ArgumentParser
import Bytes
import Testing
import Tiers

@testable import raftctl

/// What people type, and what they are shown.
@Suite struct CommandLineTests {
    private func line(_ words: String) -> String? {
        let words = words.split(separator: " ").map(String.init)
        do {
            var command = try RaftctlCommand.parse(words.map { Array($0.utf8) })
            try command.run()
            return nil
        } catch {
            return RaftctlCommand.usageLine(for: error, words: words)
        }
    }

    @Test(
        .slow,
        arguments: [
            ("frobnicate", "Unknown command 'frobnicate'. See raftctl --help"),
            ("get", "Missing expected argument '<key>': see raftctl get --help"),
            ("get k --timeout 0", "--timeout must be 1 to 3600 seconds: see raftctl get --help"),
            ("put k v --frobnicate", "Unknown option '--frobnicate': see raftctl put --help"),
            (
                "put temperature -1",
                "Unknown option '-1' (put -- before a key or value that begins with -): see raftctl put --help"
            ),
            (
                "get -k",
                "Missing expected argument '<key>' (put -- before a key or value that begins with -): see raftctl get --help"
            ),
            ("put k -- --endpoints h:1", "Unexpected argument 'h:1' (options go before --): see raftctl put --help"),
            (
                "put k -- -1 -o json",
                "2 unexpected arguments: '-o', 'json' (options go before --): see raftctl put --help"
            ),
            ("put k -- -1 2", "Unexpected argument '2': see raftctl put --help"),
            ("--ca c member", "Unknown command 'member'. See raftctl --help"),
            ("token delete z", "Unknown command 'delete'. See raftctl token --help"),
            ("get -o json", "Missing expected argument '<key>': see raftctl get --help"),
            ("log a --all --limit 1", "--all cannot be combined with --limit: see raftctl log --help"),
            ("session list --limit 0", "--limit must be at least 1: see raftctl session list --help"),
            (
                "backup list --repo /r",
                "to list a repository, run raftctl backups. To write a file, give ./list: see raftctl backup --help"
            ),
            ("--timeout 2h get k", "--timeout must be 1 to 3600 seconds: see raftctl get --help"),
            (
                "status --endpoints ftp://n1:7001",
                "--endpoints: `ftp://n1:7001` is not host:port, such as 10.0.0.1:7001 or https://10.0.0.1:7001: see raftctl --help"
            ),
            (
                "token create ci",
                "give the token's permissions: --read, --write or --admin: see raftctl token create --help"
            ),
            (
                "token create ci --admin --expires 90y",
                "The value '90y' is invalid for '--expires <time>': see raftctl token create --help"
            ),
            (
                "token open",
                """
                this deletes all tokens and gives full access to any client that can reach a node; confirm with --yes: \
                see raftctl token open --help
                """
            ),
        ])
    func aMisusedCommandIsToldInOneLine(words: String, expected: String) {
        #expect(line(words) == expected)
    }

    @Test(arguments: [
        "--endpoints h:1 --timeout=2m --insecure heap get h f", "heap --endpoints=h:1 get h f --timeout 120 --insecure",
    ])
    func globalOptionsMayPrecedeTheCommand(words: String) throws {
        let command = try RaftctlCommand.parse(words.split(separator: " ").map { Array($0.utf8) })
        let options = try #require(command as? HeapGetCommand).cluster
        #expect(options.endpoints == "h:1" && options.timeout.seconds == 120 && options.security.insecure)
    }

    @Test func everySharedOptionIsGlobal() {
        let listed = ClusterOptions.helpMessage(columns: 1000).matches(of: /\n  (?:-o, )?(--[a-z-]+)( <)?/)
        let options = Dictionary(uniqueKeysWithValues: listed.map { (String($0.1), $0.2 != nil) })
        #expect(options == CommandPath.globalOptions)
    }

    /// Two keys would become one.
    @Test(arguments: [
        (["get", "k"], [0xE8], #"'k\xe8' is not UTF-8, as names, keys and paths must be"#),
        (["put", "k", "v", "--endpoints", "h"], [0xE8], #"'h\xe8' is not UTF-8, as names, keys and paths must be"#),
        (["put", "k", "v", "w"], [0xE8], #"Unexpected argument 'w\xe8': see raftctl put --help"#),
    ])
    func aNameThatIsNoTextIsMisuse(words: [String], end: [UInt8], expected: String) {
        var bytes = words.map { Array($0.utf8) }
        bytes[bytes.count - 1] += end
        do {
            _ = try RaftctlCommand.parse(bytes)
            Issue.record("it was taken")
        } catch {
            #expect(RaftctlCommand.usageLine(for: error) == expected)
        }
    }

    @Test(
        arguments: [[0x61, 0xDF, 0x65], [0xFF], [0xC3, 0xA9, 0xFF, 0x30], Array("é=\u{FFFD}".utf8), []] as [[UInt8]])
    func aValueIsTakenByteForByte(value: [UInt8]) throws {
        let command = try RaftctlCommand.parse([Array("put".utf8), Array("k".utf8), value])
        #expect(try #require(command as? PutCommand).value?.bytes == value)
    }

    @Test func whatIsNoMisuseIsNotToldAsOne() {
        #expect(RaftctlCommand.usageLine(for: ToolExit.unavailable) == nil)
        #expect(line("--help") == nil)
    }

    private func status(_ json: String) throws -> NodeStatus {
        NodeStatus(document: try #require(JSONObject(reading: Array(json.utf8))))
    }

    @Test(arguments: [("n1", true), ("h1:1", true), ("h2:2", true), ("n2", false), ("h3:3", false)])
    func aMemberGoesByItsIDOrItsAddress(name: String, isKnown: Bool) throws {
        let known = try status(#"{"node_id":"n1","peer_addrs":{"n1":"h1:1"},"peers":["h2:2"]}"#)
        #expect(known.hasMember(calledBy: name) == isKnown)
    }
}
