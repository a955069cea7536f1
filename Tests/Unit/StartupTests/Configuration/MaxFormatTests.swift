import Raft
import Testing

@testable import Fixtures
@testable import Startup

@Suite struct MaxFormatTests {
    @Test func theDefaultIsTheNewestFormat() throws {
        let read: Options = try options("--http-port 1")
        #expect(read.maxFormat == .newest)
    }

    @Test func itComesFromAFlagAVariableOrTheFile() throws {
        let all: [Options] = [
            try options("--http-port 1 --max-format 10"),
            try options("--http-port 1", environment: ["RAFTD_MAX_FORMAT": "10"]),
            try options("--http-port 1 --config c", files: ["c": #"{"max-format": 10}"#]),
        ]
        #expect(all.allSatisfy { $0.maxFormat == .v10 })
    }

    @Test(arguments: ["0", "3", "12", "0.5", "seven", "99999999999999999999"])
    func otherValuesAreRejectedWithTheChoices(value: String) {
        let result: String = "\(parse("--http-port 1 --max-format \(value)"))"
        #expect(result.contains("--max-format \(value) is not a disk format"), "\(result)")
        #expect(result.contains("give 10"), "\(result)")
    }
}
