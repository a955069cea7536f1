import HTTP
import Reactor
import Testing
import Tiers
import Transport

@Suite("HTTP client: timeouts that follow progress", .serialized)
struct ProgressTimeoutTests {
    /// The server sends a byte every 10 ms, until the client has found the transfer slow for longer than its timeout.
    @Test(.slow) func aResponseThatAdvancesOutlastsTheTimeout() throws {
        let bench = try TestBench()
        var (connection, sent, reports, result): (TCPConnection?, Int, Int, String) = (nil, 0, 0, "")
        let server = try RawServer(on: bench.loop) {
            connection = $0
            $0.write(Array("HTTP/1.1 200 OK\r\nContent-Length: 100000\r\n\r\n".utf8))
        }
        var (lastDrip, longestGap): (UInt64, UInt64) = (bench.loop.nowNanoseconds, 0)
        let drip = Timer(on: bench.loop) {
            let now = bench.loop.nowNanoseconds
            (lastDrip, longestGap) = (now, max(longestGap, now - lastDrip))
            guard let connection, sent < 100_000 else { return }
            let count = reports < 15 ? 1 : 100_000 - sent
            connection.write(Array(repeating: 0x78, count: count))
            sent += count
        }
        drip.start(afterMilliseconds: 10, repeatingMilliseconds: 10)
        let client = bench.client(server.port)
        client.progress = ProgressTimeouts(roundTrips: 0)
        client.progress?.onSlowTransfer = { reports += $0.isCongested ? 0 : 1 }
        // A stall of this process is no silence of the server.
        client.progress?.timeoutExtension = {
            max(longestGap, bench.loop.nowNanoseconds - lastDrip) > 200_000_000 ? 60_000 : 0
        }
        client.send(HTTPClientRequest(.get, "/"), timeoutMilliseconds: 1_000) {
            result = String(summary($0).prefix(5))
            drip.close()
            bench.finish(closing: client, server)
        }
        try bench.run()
        #expect(result == "200 x" && reports >= 15)
    }

    @Test func silenceFailsTheUnsentRequestsToo() throws {
        let bench = try TestBench()
        var (hasArrived, results): (Bool, [String]) = (false, [])
        let server = try RawServer(on: bench.loop) { _ in hasArrived = true }
        var options = HTTPClientOptions()
        options.maxInFlight = 1
        let client = bench.client(server.port, options: options)
        client.progress = ProgressTimeouts(roundTrips: 0)
        client.progress?.timeoutExtension = { hasArrived ? 0 : 60_000 }
        for timeout in [50, 600_000] as [UInt64] {
            client.send(HTTPClientRequest(.get, "/"), timeoutMilliseconds: timeout) {
                results.append(summary($0))
                guard results.count == 2 else { return }
                bench.finish(closing: client, server)
            }
        }
        try bench.run()
        #expect(results == ["timed out, sent", "lost"])
    }
}
