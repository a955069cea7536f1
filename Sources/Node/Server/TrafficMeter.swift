import API
import Bytes
import HTTP
import Reactor
import Transport

/// Feeds the ``ClientTraffic`` of the client port, and reports slow requests.
final class TrafficMeter {
    private static let slowNanoseconds: UInt64 = 1_000_000_000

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

    /// Counts the responses of a port that have a mark.
    func observe(_ port: HTTPServer, _ routes: Routes) {
        port.onResponse = { [unowned self] mark, status, client in
            let route: Route? = routes[mark.route]
            count(
                ClientTraffic.Result(status), route?.kind ?? .other, named: route?.name ?? "an unknown path",
                since: mark.begunAt, by: unsafeDowncast(mark.sender, to: Caller.self), from: client.origin)
        }
        timer = Timer(on: loop) { [unowned self] in traffic.rotate(now: loop.nowNanoseconds) }
        let interval: UInt64 = ClientTraffic.intervalMilliseconds
        timer?.start(afterMilliseconds: interval, repeatingMilliseconds: interval)
    }

    func close() { timer.take()?.close() }

    /// - Parameters:
    ///   - name: of the route. It must contain no key or value.
    ///   - start: in monotonic nanoseconds; `nil` if the client has decided how long the request takes.
    func count(
        _ result: ClientTraffic.Result, _ kind: RouteKind, named name: @autoclosure () -> String, since start: UInt64?,
        by caller: Caller, from origin: ClientOrigin
    ) {
        let nanoseconds: UInt64 = start.map { loop.nowNanoseconds - $0 } ?? 0
        traffic.count(result, kind, nanoseconds: nanoseconds, token: caller.countedName, from: origin)
        // The routes for monitoring wait for members that are down.
        guard nanoseconds >= Self.slowNanoseconds, kind != .monitoring,
            let skipped = slowLines.admit(at: loop.nowNanoseconds)
        else { return }
        let sender: String = AuditEvent.sender(caller.countedName, from: origin.address)
        let others: String = skipped == 0 ? "" : "; \(skipped) more since the last such line"
        onSlowRequest?("slow request: \(name()) by \(sender) took \(nanoseconds / 1_000_000) ms\(others)")
    }
}

extension HTTPClientIdentity {
    var origin: ClientOrigin {
        if let context { return unsafeDowncast(context, to: ClientOrigin.self) }
        let origin = ClientOrigin(address: ip)
        context = origin
        return origin
    }
}
