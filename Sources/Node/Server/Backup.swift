import API
import HTTP
import Raft
import ReplicaTypes
import Startup
import StateMachine
import Transport

/// One `GET /v1/backup`: streams a snapshot of the state with its packs, without the contents of heaps. A backup that ends early
/// resets its connection.
final class Backup {
    private let openCalls: OpenCalls
    private let source: BackupStream
    private var registration: OpenCalls.Call?
    private var stream: ResponseStream?

    private init(_ source: BackupStream, _ openCalls: OpenCalls) {
        self.openCalls = openCalls
        self.source = source
    }

    /// - Throws: 503 if there are too many backups, or the state is corrupt.
    static func take(
        of replica: any ReplicaAccess, _ request: APIRequest, _ handle: ResponseHandle, _ openCalls: OpenCalls
    ) throws(APIError) {
        do { try openCalls.checkAdmission(of: .backup) } catch { throw APIError(error) }
        let caller = request.caller
        let includesPacks = request.http.headers.first("raftd-packs") != "omit"
        replica.ask(.read(.snapshot, .linearizable), by: caller) { answer in
            guard case .snapshot(let state) = answer else { return handle.respond(answer.refusal) }
            Backup(BackupStream(state, includesPacks: includesPacks, replica: replica), openCalls).start(
                at: state.lastApplied, heapCount: state.contents.heapCount, by: caller, handle)
        }
    }

    private func start(at index: UInt64, heapCount: Int, by caller: Caller, _ handle: ResponseHandle) {
        do {
            registration = try openCalls.open(.backup, by: caller) { [self] _ in abort() }
        } catch {
            finish()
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
        source.onReady = pump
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
            switch source.next() {
            case .bytes(let bytes): stream.write(bytes)
            case .wait: return
            case .failure: return abort()
            case .end:
                stream.end()
                return finish()
            }
        }
    }

    private func abort() {
        stream?.abort()
        finish()
    }

    private func finish() {
        stream = nil
        source.close()
        openCalls.close(registration.take())
    }
}
