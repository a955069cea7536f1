import Foundation
import Glibc
import Reactor
import Testing

@testable import Node

/// What systemd hears: sd_notify(3).
@Suite struct ServiceNotifierTests {
    /// A socket in the place of systemd's.
    private struct Manager {
        let path = "/tmp/raftd-notify-\(getpid())-\(UInt32.random(in: 0 ... .max))"
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)

        init() throws {
            var address = sockaddr_un()
            address.sun_family = sa_family_t(AF_UNIX)
            withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: Array(path.utf8)) }
            let bound = withUnsafePointer(to: address) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
                }
            }
            try #require(bound == 0)
        }

        var hasMessage: Bool { recv(descriptor, nil, 0, Int32(MSG_PEEK | MSG_DONTWAIT)) >= 0 }

        func next() -> String {
            var bytes = [UInt8](repeating: 0, count: 512)
            let count = recv(descriptor, &bytes, bytes.count, 0)
            return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
        }

        func close() {
            Glibc.close(descriptor)
            unlink(path)
        }
    }

    @Test func aNodeTellsHowItIsAndThatItsLoopTurns() throws {
        let manager = try Manager()
        defer { manager.close() }
        let environment = ["NOTIFY_SOCKET": manager.path, "WATCHDOG_USEC": "20000", "WATCHDOG_PID": "\(getpid())"]
        let notifier = try #require(ServiceNotifier { environment[$0] })
        notifier.starting("reading the log, 41 % done")
        #expect(manager.next() == "STATUS=Starting: reading the log, 41 % done\nEXTEND_TIMEOUT_USEC=30000000")
        let loop = try EventLoop()
        notifier.ready(on: loop) { environment[$0] }
        #expect(manager.next() == "READY=1\nSTATUS=Serving")
        var heard: [String] = []
        let listener = Timer(on: loop) {
            if manager.hasMessage { heard.append(manager.next()) }
            if heard.count == 2 { loop.stop() }
        }
        listener.start(afterMilliseconds: 1, repeatingMilliseconds: 1)
        loop.run()
        listener.close()
        notifier.close()
        loop.run()
        try loop.close()
        #expect(heard == ["WATCHDOG=1", "WATCHDOG=1"])
        notifier.stopping()
        var last = manager.next()
        while last == "WATCHDOG=1" { last = manager.next() }
        #expect(last == "STOPPING=1\nSTATUS=Stopping")
    }

    @Test(arguments: [nil, "", "run/notify", "/" + String(repeating: "x", count: 200)])
    func withoutASocketNobodyIsTold(path: String?) {
        #expect(ServiceNotifier { $0 == "NOTIFY_SOCKET" ? path : nil } == nil)
    }
}
