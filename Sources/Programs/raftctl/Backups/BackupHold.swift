import ArgumentParser
import Bytes
import Console
import Glibc
import HTTP
import StateMachine

/// A backup's registration with the cluster, which protects its chunks from garbage collection.
///
/// A thread renews it, since the main one may block for long on a pipe, a disk or rclone.
final class BackupHold {
    enum Start {
        case held(BackupHold)
        /// The cluster needs no scheduled backup now, for this reason.
        case skipped(String, isRunning: Bool)
        /// The cluster did not register the backup, for this reason: it cannot write, for example.
        case unavailable(String)

        var hold: BackupHold? { if case .held(let hold) = self { hold } else { nil } }
    }

    private static let renewalMilliseconds: Int32 = 20_000

    private let client: ClusterClient
    private let path: String
    private let isScheduled: Bool
    /// The thread and the pipe whose closing stops it.
    private var renewer: (thread: BackgroundThread, pipe: Int32)?

    /// - Parameter interval: of scheduled backups, in seconds.
    static func begin(_ client: ClusterClient, interval: UInt64?) throws -> Start {
        let path: String = "/v1/backups/\(Hex.encode(UInt64.random(in: 0 ... .max)))"
        var body = JSONObject()
        body["interval"] = interval.map { JSONValue($0) }
        let hold = BackupHold(client, path: path, isScheduled: interval != nil)
        let response: HTTPClientResponse
        do throws(ToolFailure) {
            // With nothing to protect, no entry precedes the snapshot, whose revision is then that of the last write.
            if interval == nil, try hasNoContents(client) { return .held(hold) }
            response = try client.send(.json(.put, path, JSONValue.object(body).encoded), effect: .once)
        } catch {
            guard error.status != ToolExit.accessDenied, try !client.findClientAddresses().isEmpty else { throw error }
            return .unavailable(error.message)
        }
        try client.learnEndpoints()
        guard response.status == .ok else {
            let error = ServerError(response)
            if ["not_due", "already_running"].contains(error.code) {
                return .skipped(error.message, isRunning: error.code == "already_running")
            }
            return .unavailable(error.message)
        }
        try hold.startRenewing(revision: nil)
        return .held(hold)
    }

    /// Any session log may have packs, now or by the time of the snapshot.
    private static func hasNoContents(_ client: ClusterClient) throws(ToolFailure) -> Bool {
        for (listing, field) in [("/v1/heaps?contents=true&limit=1", "results"), ("/v1/sessions?limit=1", "sessions")] {
            let response = try client.send(HTTPClientRequest(.get, listing), effect: .none)
            try client.learnEndpoints()
            guard response.status == .ok, JSONObject(reading: response.body)?[field]?.array?.isEmpty == true else {
                return false
            }
        }
        return true
    }

    private init(_ client: ClusterClient, path: String, isScheduled: Bool) {
        self.client = client
        self.path = path
        self.isScheduled = isScheduled
    }

    /// Limits the hold to the chunks of one revision, so that later garbage is collected. Takes it if necessary.
    func narrow(to revision: UInt64) throws {
        stopRenewing()
        Renewal(client, path: path, revision: revision).send(with: client)
        try startRenewing(revision: revision)
    }

    /// Releases the hold and records the backup.
    /// - Parameter meetsSchedule: false to leave a scheduled backup due.
    func complete(revision: UInt64, size: UInt64, location: String, hasConflict: Bool, meetsSchedule: Bool) {
        stopRenewing()
        let note: String = hasConflict ? BackupState.conflictNote : ""
        let body: JSONValue = [
            "revision": JSONValue(revision), "size": JSONValue(size), "scheduled": .bool(isScheduled && meetsSchedule),
            "location": .string(
                Printable.clipped(location, toBytes: BackupState.maximumLocationBytes - 3 - note.count) + note),
        ]
        do throws(ToolFailure) {
            let response = try client.send(.json(.post, "\(path)/complete", body.encoded), effect: .once)
            guard response.status == .ok else { throw ServerError(response).failure }
        } catch {
            Console.complain("the backup is complete, but the cluster may not have recorded it: \(error.message)")
        }
    }

    /// Releases the hold without a record, unless it was released.
    func cancel() {
        guard renewer != nil else { return }
        stopRenewing()
        // discarded: the hold expires by itself
        _ = try? client.send(HTTPClientRequest(.delete, path), effect: .once)
    }

    private func startRenewing(revision: UInt64?) throws {
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0 else { throw ToolFailure("cannot create a pipe: \(String(cString: strerror(errno)))") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }  // discarded: it cannot fail for an open descriptor
        let renewal = Renewal(client, path: path, revision: revision)
        renewal.stop = ends[0]
        renewer = (try BackgroundThread(renewal.run), ends[1])
    }

    private func stopRenewing() {
        guard let (thread, pipe) = renewer.take() else { return }
        close(pipe)
        thread.join()
    }

    /// The work of the thread. It shares no connection with the main one.
    private final class Renewal {
        var stop: Int32 = -1
        private let access: Access
        private let endpoints: [Endpoint]
        private let request: HTTPClientRequest

        init(_ client: ClusterClient, path: String, revision: UInt64?) {
            access = client.nodes.access
            endpoints = client.endpoints
            var body = JSONObject()
            body["revision"] = revision.map { JSONValue($0) }
            request = .json(.post, "\(path)/renew", JSONValue.object(body).encoded)
        }

        func run() {
            defer { close(stop) }
            var stopped = pollfd(fd: stop, events: Int16(POLLIN), revents: 0)
            // discarded: if the hold expires and a chunk is collected, the backup fails and says so
            guard let nodes = try? NodeClients(access) else { return }
            defer { nodes.close() }
            let client = ClusterClient(nodes, endpoints: endpoints, timeoutSeconds: 10)
            while poll(&stopped, 1, BackupHold.renewalMilliseconds) <= 0 { send(with: client) }
        }

        func send(with client: ClusterClient) {
            // discarded: the next renewal is the retry
            _ = try? client.send(request, effect: .once)
        }
    }
}
