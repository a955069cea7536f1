import Bytes
import Console
import HTTP

/// A lease that this process holds.
final class HeldLease {
    let name: String
    private let ttl: Int
    private let client: ClusterClient
    private var token: UInt64 = 0
    /// The ``Moment`` until which nobody else can have it; 0 if it is lost. It counts from before the request, so the cluster counts no less.
    private(set) var end: UInt64 = 0
    /// When to renew it.
    private var due: UInt64 = 0
    /// True if the cluster has said that it is over.
    private(set) var isLost = false
    /// The reason why it was not renewed.
    private(set) var lastFailure = HeldLease.noFailure

    private static let noFailure = "it was not renewed in time"

    /// - Parameters:
    ///   - ttl: its time, in seconds, at least 5.
    ///   - client: asks for it; its time limit does not count.
    init(_ name: String, ttl: Int, _ client: ClusterClient) {
        self.name = name
        self.ttl = ttl
        // An attempt to renew leaves time for two more.
        self.client = ClusterClient(client.nodes, endpoints: client.endpoints, timeoutSeconds: max(2, ttl / 3))
    }

    /// Waits for the lease.
    /// - Parameter wait: the seconds after which to give up; nil for never.
    /// - Throws: exit 3 if somebody else held it to the end.
    func acquire(owner: String, wait: Int?) throws(ToolFailure) {
        let deadline: UInt64 = wait.map { Moment.after(seconds: UInt64($0)) } ?? .max
        // One for all attempts, so that a grant whose answer was lost is found again.
        let key = IdempotencyHeader.make(nil)
        var hasTold = false
        while true {
            let begin = Moment.now
            let failure: ToolFailure
            do throws(ToolFailure) {
                let response = try client.send(request(owner, waits: begin < deadline, key), effect: .once)
                try client.learnEndpoints()
                return try take(response, begin)
            } catch {
                failure = error
            }
            let mayPass = [ToolExit.compareFailed, ToolExit.unavailable, ToolExit.outcomeUnknown].contains(
                failure.status)
            guard mayPass, Moment.now < deadline else { throw failure }
            if !hasTold { Console.complain("waiting for \(name): \(failure.message)") }
            hasTold = true
            // A node that hangs may have used up the whole attempt.
            if failure.status != ToolExit.compareFailed { client.forgetClientAddresses() }
        }
    }

    private func take(_ response: HTTPClientResponse, _ begin: UInt64) throws(ToolFailure) {
        guard response.status != .conflict else {
            throw ToolFailure(ServerError(response).message, ToolExit.compareFailed)
        }
        guard let token = try response.document()["token"]?.uint64 else {
            throw ToolFailure("the response has no fencing token: check that the endpoint is a raftd port")
        }
        self.token = token
        // A renewal must get past nodes that hang. Unlike a request for the lease, it never waits on purpose.
        client.patienceMilliseconds = min(client.patienceMilliseconds, UInt64(ttl) * 100)
        last(from: begin)
    }

    /// As the header `If-Lease` names it.
    var claim: String { "\(RequestTarget.percentEncoded(name.utf8));\(token)" }

    var isHeld: Bool { Moment.now < end }

    /// The time before its end in which whoever works under it may end in order, in nanoseconds.
    var patience: UInt64 { UInt64(min(max(ttl / 5, 1), 10)) * 1_000_000_000 }

    var isDue: Bool { isHeld && Moment.now >= due }

    /// The time until it should be renewed; a second once it is over.
    var pauseMilliseconds: UInt64 {
        let now = Moment.now
        return now < end ? (max(due, now) - now) / 1_000_000 + 1 : 1_000
    }

    /// Lets it last its time anew, if that succeeds before it ends.
    func renew() {
        let begin = Moment.now
        do throws(ToolFailure) {
            let body: JSONValue = ["token": .unsigned(token)]
            let response = try client.send(.json(.post, "\(path)/renew", body.encoded), effect: .once)
            if response.status == .preconditionFailed {
                isLost = true
                end = 0
            }
            _ = try response.document()
            if isHeld { last(from: begin) }
        } catch {
            lastFailure = error.message
            setDue()
        }
    }

    private func last(from begin: UInt64) {
        end = begin + UInt64(ttl) * 1_000_000_000
        lastFailure = HeldLease.noFailure
        setDue()
    }

    /// A third of what is left, so that there is time for another attempt.
    private func setDue() {
        let now = Moment.now
        due = now + (max(end, now) - now) / 3
    }

    /// Ends it, so that nobody waits for its end.
    func release() {
        guard isHeld else { return }
        do throws(ToolFailure) {
            let request = HTTPClientRequest(.delete, "\(path)?token=\(token)", headers: [IdempotencyHeader.make(nil)])
            _ = try client.send(request, effect: .once).document()
        } catch {
            Console.complain("cannot release \(name), which expires within \(ttl) s: \(error.message)")
        }
    }

    private var path: String { "/v1/leases/\(RequestTarget.percentEncoded(name.utf8))" }

    private func request(_ owner: String, waits: Bool, _ key: HTTPHeader) -> HTTPClientRequest {
        // The node waits for a second at once: less than the client gives an attempt, which is 2 at least.
        let body: JSONValue = ["owner": .string(owner), "ttl": .integer(Int64(ttl)), "wait": waits ? 1 : 0]
        return .json(.put, path, body.encoded, headers: [key])
    }
}
