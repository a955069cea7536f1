import Raft
import Testing

@testable import Fixtures
@testable import Startup

@Suite struct MaxFormatTests {
    @Test func theDefaultIsTheNewestFormat() throws {
        let read: Options = try options("--http-port 1")
        #expect(read.maxFormat == .newest && read.initialFormat == .newest)
    }

    @Test func itComesFromAFlagAVariableOrTheFile() throws {
        let all: [Options] = [
            try options("--http-port 1 --max-format 7"),
            try options("--http-port 1", environment: ["RAFTD_MAX_FORMAT": "7"]),
            try options("--http-port 1 --config c", files: ["c": #"{"max-format": 7}"#]),
        ]
        #expect(all.allSatisfy { $0.maxFormat == .backups && $0.initialFormat == .backups })
    }

    @Test func aJoiningNodeStartsWithThePreviousFormat() throws {
        let line: String = "--http-port 1 --cluster-port 2 --join other:2"
        #expect(try options(line).initialFormat == .previous)
        #expect(try options("\(line) --max-format 6").initialFormat == .upgrades)
    }

    @Test(arguments: ["0", "3", "5", "10", "0.5", "seven", "99999999999999999999"])
    func otherValuesAreRejectedWithTheChoices(value: String) {
        let result: String = "\(parse("--http-port 1 --max-format \(value)"))"
        #expect(result.contains("--max-format \(value) is not a disk format"), "\(result)")
        #expect(result.contains("6 (release 0.4), 7 (release 0.5), 8 (release 0.6), 9 (release 0.7)"), "\(result)")
    }
}
