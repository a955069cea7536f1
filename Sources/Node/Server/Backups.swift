import API
import HTTP
import Replica
import StateMachine
import Transport

/// `GET /v1/backup`: streams a snapshot of the state.
final class Backups {
    /// The maximum number of concurrent backups. Each keeps its state in memory, as far as that has changed since.
    static let limit = 4

    private final class Backup {
        var encoder: SnapshotEncoder
        var stream: ResponseStream?

        init(_ state: StateMachine) { encoder = SnapshotEncoder(state) }
    }

    private var count = 0

    func take(of replica: any ReplicaAccess, by caller: Caller, _ handle: ResponseHandle) throws(APIError) {
        try checkRoom()
        replica.ask(.read(.snapshot, .linearizable), by: caller) { [self] answer in
            guard case .snapshot(let state) = answer else { return handle.respond(answer.refusal) }
            do throws(APIError) {
                try checkRoom()
                start(state, handle)
            } catch {
                handle.respond(error.response)
            }
        }
    }

    /// - Throws: 503 if there are too many backups.
    private func checkRoom() throws(APIError) {
        guard count < Backups.limit else {
            throw .overloaded("\(count) backups are being taken at this node; try again later")
        }
    }

    private func start(_ state: StateMachine, _ handle: ResponseHandle) {
        let backup = Backup(state)
        count += 1
        let head = HTTPResponse(
            .ok, contentType: "application/octet-stream",
            headers: [
                HTTPHeader("Content-Disposition", "attachment; filename=\"raftd-\(state.lastApplied).backup\""),
                HTTPHeader("Cache-Control", "no-store"), HTTPHeader("X-Content-Type-Options", "nosniff"),
            ])
        backup.stream = handle.stream(head) { [weak self] event in self?.take(event, backup) }
        pump(backup)
    }

    private func take(_ event: ResponseStream.Event, _ backup: Backup) {
        switch event {
        case .writable: pump(backup)
        case .stalled:
            backup.stream?.abort()
            finish(backup)
        // The client may have closed only its sending side, and the server allows time to finish.
        case .clientEnded, .serverStops: break
        case .closed: finish(backup)
        }
    }

    private func pump(_ backup: Backup) {
        while let stream = backup.stream, stream.isWritable {
            guard let frame = backup.encoder.next() else {
                stream.end()
                return finish(backup)
            }
            stream.write(frame)
        }
    }

    private func finish(_ backup: Backup) {
        guard backup.stream != nil else { return }
        backup.stream = nil
        count -= 1
    }
}
