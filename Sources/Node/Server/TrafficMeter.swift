import API
import Bytes
import HTTP
import Reactor
import Transport

/// Keeps the ``ClientTraffic`` of the client port, and reports slow requests.
final class TrafficMeter {
    let traffic: ClientTraffic
    /// Receives a line for the log about a slow request, at most every ten seconds.
    var onSlowRequest: ((String) -> Void)?
    private let loop: EventLoop
    private var timer: Timer?
    private var slowLines = RateLimit(perMilliseconds: 10_000)

    init(on loop: EventLoop) {
        self.loop = loop
        traffic = ClientTraffic(now: loop.nowNanoseconds)
    }

    func observe(_ port: HTTPServer, _ routes: Routes) {
        port.onSlowResponse = { [unowned self] tally, number, client, nanoseconds in
            // The routes for monitoring wait for members that are down.
            guard let route = routes[number], route.kind != .monitoring else { return }
            reportSlow(route.name, by: tally.token, from: client.ip, nanoseconds: nanoseconds)
        }
        timer = Timer(on: loop) { [unowned self] in traffic.rotate(now: loop.nowNanoseconds) }
        let interval: UInt64 = ClientTraffic.intervalMilliseconds
        timer?.start(afterMilliseconds: interval, repeatingMilliseconds: interval)
    }

    func close() { timer.take()?.close() }

    /// - Parameter route: its name, which must contain no key or value.
    func reportSlow(_ route: String, by token: String, from address: String, nanoseconds: UInt64) {
        guard let skipped = slowLines.admit(at: loop.nowNanoseconds) else { return }
        let sender: String = AuditEvent.sender(token, from: address)
        let others: String = skipped == 0 ? "" : "; \(skipped) more since the last such line"
        onSlowRequest?("slow request: \(route) by \(sender) took \(nanoseconds / 1_000_000) ms\(others)")
    }
}

extension HTTPClientIdentity {
    @inline(__always)
    var origin: ClientOrigin { context.map { unsafeDowncast($0, to: ClientOrigin.self) } ?? makeOrigin() }

    @inline(never)
    private func makeOrigin() -> ClientOrigin {
        let origin = ClientOrigin(address: ip)
        context = origin
        return origin
    }
}
