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

    @Test func bytesThatDoNotComeCostNoPause() throws {
        let loop = try EventLoop()
        var charged: [Int] = []
        let pacer = UploadPacer(on: loop) {
            charged.append($0)
            return 0
        }
        for received in [10, 100, 100] { pacer.schedule(byteCount: 100) { pacer.refund(byteCount: 100 - received) } }
        #expect(charged == [100, 10, 100])
        try loop.close()
    }
}
