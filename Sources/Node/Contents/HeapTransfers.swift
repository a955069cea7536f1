import API
import HTTP
import Reactor
import ReplicaTypes
import StateMachine
import Transport

/// `PUT` and `GET /v1/heaps/HEAP`: judges the head of a request, and starts what moves its bytes.
final class HeapTransfers {
    let replica: any ReplicaAccess
    /// Makes the digests of whole uploads.
    let worker: DiskWorker
    let uploadBudget: ChunkBudget
    let uploadPacer: UploadPacer
    let downloadBudget: ChunkBudget
    let openCalls: OpenCalls
    private var lastTransfer: ContentsRequest.Transfer = 0

    init(on loop: EventLoop, replica: any ReplicaAccess, openCalls: OpenCalls) {
        self.replica = replica
        self.openCalls = openCalls
        worker = DiskWorker(on: loop)
        uploadBudget = ChunkBudget(on: loop)
        uploadPacer = UploadPacer(on: loop, pauseMilliseconds: replica.takeUploadPause)
        downloadBudget = ChunkBudget(on: loop)
    }

    func upload(_ request: APIRequest, _ handle: ResponseHandle) throws(APIError) {
        let (call, caller) = (try UploadCall(request), request.caller)
        guard request.http.comesInParts else {
            try call.checkDigest(.sha256(request.http.body))
            let store = ContentsRequest.store(request.http.body, call.operation, key: call.key)
            return replica.submit(.contents(store), by: caller, for: .response(handle, UploadCall.response))
        }
        do throws(Forbidden) {
            try caller.check(call.operation)
        } catch {
            throw APIError(error)
        }
        // Without a leader, or against the condition, the client need not send a gigabyte.
        replica.ask(.read(.heap(.heap(call.heap)), .linearizable), by: .nodeOperator) { [self] answer in
            if let refusal = call.earlyRefusal(answer) { return handle.respond(refusal) }
            lastTransfer += 1
            HeapUpload(lastTransfer, call, by: caller, handle, self).start()
        }
    }

    func download(_ request: APIRequest, _ handle: ResponseHandle) throws(APIError) {
        let (call, caller) = (try DownloadCall(request), request.caller)
        replica.ask(call.question, by: caller) { [self] answer in
            do throws(APIError) {
                lastTransfer += 1
                HeapDownload(lastTransfer, try call.plan(answer), by: caller, handle, self).start()
            } catch {
                handle.respond(error.response)
            }
        }
    }
}
