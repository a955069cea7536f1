import Foundation
import Logging
import Reactor
import Startup
import Testing

@testable import Fixtures
@testable import Node

struct LogReadingTests {
    /// A rename stands for a mount. What the path leads to instead would start empty, or look damaged.
    @Test(arguments: [nil, "notes", "raft_meta"])
    func aDirectoryThatIsReplacedDuringTheStartIsNotUsed(file: String?) throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let options = try options("--http-port 7001 --data-dir \(folder.path)")
        let directory = try DataDirectory(for: options)
        let reading = try LogReading(of: directory, options, on: try EventLoop())

        let hidden = "\(folder.path)/hidden"
        try FileManager.default.moveItem(atPath: directory.path, toPath: hidden)
        if let file {
            try FileManager.default.copyItem(atPath: hidden, toPath: directory.path)
            try Data("other".utf8).write(to: URL(filePath: "\(directory.path)/\(file)"))
        }
        let failure = try #require(throws: StartFailure.self) { _ = try reading.run(Logger(label: "test"), nil) }
        #expect(failure.status == .failure && failure.message.contains("mounted over"))
    }
}
