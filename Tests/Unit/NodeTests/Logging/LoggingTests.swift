import Bytes
import Foundation
import Glibc
import Logging
import Startup
import Testing

@testable import Node

@Suite struct LoggingTests {
    private func line(_ message: String, _ metadata: Logger.Metadata, level: Logger.Level = .info, as format: LogFormat)
        -> String
    {
        let line = LogLine(time: "2026-01-02T03:04:05.678Z", level: level, message: message, metadata: metadata)
        return String(decoding: line.bytes(as: format), as: UTF8.self)
    }

    @Test func textHasFieldsInOrderAndQuotesWhereNeeded() {
        let line = line("started", ["b": "two words", "a": "1", "c": "", "d": "x=\"y\""], as: .text)
        #expect(line == #"2026-01-02T03:04:05.678Z info  started a=1 b="two words" c="" d="x=\"y\"""# + "\n")
    }

    /// Nobody who chooses a key or a name writes lines into the log.
    @Test func aMessageIsOneLine() {
        let line = line("a\nb\u{1B}[0m", ["k": "v\r\n"], level: .warning, as: .text)
        #expect(line == #"2026-01-02T03:04:05.678Z warn  a\nb\u{1B}[0m k="v\r\n""# + "\n")
    }

    @Test func jsonIsOneObjectALine() {
        let line = line("a\n", ["level": "x", "peer": ["id": "n1"]], level: .error, as: .json)
        #expect(
            line
                == #"{"time":"2026-01-02T03:04:05.678Z","level":"error","message":"a\n","level_":"x","peer":{"id":"n1"}}"#
                + "\n")
    }

    @Test func aLoggerWritesWhatItsLevelLetsThrough() throws {
        let pipe = Pipe()
        let writer = pipe.fileHandleForWriting.fileDescriptor
        var logger = NodeLog(level: .warning, format: .json, descriptor: writer).logger
        logger[metadataKey: "node"] = "n1"
        logger.info("not this")
        logger.warning("this", metadata: ["node": "nearer"])
        logger.critical("that")
        try pipe.fileHandleForWriting.close()
        let lines = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self).split(
            separator: "\n")
        #expect(lines.count == 2)
        #expect(lines.first?.hasSuffix(#""level":"warning","message":"this","node":"nearer"}"#) == true)
        #expect(lines.last?.hasSuffix(#""level":"critical","message":"that","node":"n1"}"#) == true)
    }
}

/// A log whose reader stands still, against a pipe of one page.
@Suite final class LineOutputTests {
    private static let pageSize = 4096
    private let reader: Int32
    private var writer: Int32
    private var output: LineOutput

    init() {
        var ends: [Int32] = [0, 0]
        precondition(pipe(&ends) == 0, "a pipe")
        (reader, writer) = (ends[0], ends[1])
        // F_SETPIPE_SZ of fcntl(2), which Glibc's module leaves out.
        precondition(fcntl(writer, 1031, Int32(Self.pageSize)) == Self.pageSize, "a pipe of one page")
        signal(SIGPIPE, SIG_IGN)
        output = LineOutput(descriptor: writer) { Array("dropped \($0)\n".utf8) }
    }

    deinit {
        close(reader)
        close(writer)
    }

    private func line(_ letter: Character, count: Int = LineOutputTests.pageSize) -> [UInt8] {
        Array(String(repeating: letter, count: count - 1).utf8) + [UInt8(ascii: "\n")]
    }

    /// What is in the pipe now.
    private func read() -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 1 << 16)
        let count = Glibc.read(reader, &bytes, bytes.count)
        return Array(bytes.prefix(max(0, count)))
    }

    @Test func whatFindsNoRoomIsCountedAndTold() {
        output.add(line("a"))
        output.add(line("b"))
        output.add(line("c"))
        output.add(line("d"))
        #expect(read() == line("a"))
        output.catchUp()
        #expect(read() == line("b"), "it had begun, and waited")
        output.add(line("e", count: 10))
        let notice = read()
        output.catchUp()
        #expect(notice + read() == Array("dropped 2\n".utf8) + line("e", count: 10))
        #expect(!output.isBehind)
    }

    @Test func aLineThatIsLongerThanThePipeIsNotTorn() {
        let long = line("x", count: 2 * Self.pageSize + 100)
        output.add(long)
        output.add(line("y"))
        var received = read()
        while output.isBehind, received.count < 3 * Self.pageSize {
            output.catchUp()
            received += read()
        }
        #expect(received == long + Array("dropped 1\n".utf8))
    }

    @Test func aReaderThatIsGoneIsNoFailure() {
        close(reader)
        output.add(line("a"))
        output.add(line("b"))
        #expect(output.isBehind)
    }
}
