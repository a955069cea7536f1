import Reactor
import Testing

@testable import Node

@Suite struct UploadPacerTests {
    @Test func readsWaitOnlyBehindAPauseAndKeepTheirOrder() throws {
        let loop = try EventLoop()
        let pacer = UploadPacer(on: loop) { UInt64($0) }
        var started: [Int] = []
        for (place, pause) in [0, 2, 0, 1, 0].enumerated() {
            pacer.schedule(byteCount: pause) { started.append(place) }
        }
        #expect(started == [0, 1])
        loop.run()
        #expect(started == [0, 1, 2, 3, 4])
        try loop.close()
    }
}
