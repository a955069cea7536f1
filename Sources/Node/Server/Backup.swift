import API
import HTTP
import Replica
import Startup
import StateMachine
import Transport

/// One `GET /v1/backup`: streams a snapshot of the state, without the contents of heaps. A backup that ends early
/// resets its connection.
final class Backup {
    private let openCalls: OpenCalls
    private var encoder: SnapshotEncoder
    private var registration: OpenCalls.Call?
    private var stream: ResponseStream?

    private init(_ state: StateMachine, _ openCalls: OpenCalls) {
        self.openCalls = openCalls
        encoder = SnapshotEncoder(state)
    }

    /// - Throws: 503 if there are too many backups, or the state is corrupt.
    static func take(
        of replica: any ReplicaAccess, by caller: Caller, _ handle: ResponseHandle, _ openCalls: OpenCalls
    ) throws(APIError) {
        do { try openCalls.checkAdmission(of: .backup) } catch { throw APIError(error) }
        replica.ask(.read(.snapshot, .linearizable), by: caller) { answer in
            guard case .snapshot(let state) = answer else { return handle.respond(answer.refusal) }
            Backup(state, openCalls).start(
                at: state.lastApplied, heapCount: state.contents.heaps.count, by: caller, handle)
        }
    }

    private func start(at index: UInt64, heapCount: Int, by caller: Caller, _ handle: ResponseHandle) {
        do {
            registration = try openCalls.open(.backup, by: caller) { [self] _ in abort() }
        } catch {
            return handle.respond(APIError(error).response)
        }
        let head = HTTPResponse(
            .ok, contentType: "application/octet-stream",
            headers: [
                HTTPHeader("Content-Disposition", "attachment; filename=\"raftd-\(index).backup\""),
                HTTPHeader("Cache-Control", "no-store"), HTTPHeader("X-Content-Type-Options", "nosniff"),
                HTTPHeader("Raftd-Omitted-Heap-Contents", String(heapCount)),
            ])
        stream = handle.stream(head, onEvent: take)
        pump()
    }

    private func take(_ event: ResponseStream.Event) {
        switch event {
        case .writable: pump()
        case .stalled: abort()
        // The client may have closed only its sending side, and the server allows time to finish.
        case .clientEnded, .serverStops: break
        case .closed: finish()
        }
    }

    private func pump() {
        while let stream, stream.isWritable {
            guard let frame = encoder.next() else {
                stream.end()
                return finish()
            }
            stream.write(frame)
        }
    }

    private func abort() {
        stream?.abort()
        finish()
    }

    private func finish() {
        stream = nil
        openCalls.close(registration.take())
    }
}
