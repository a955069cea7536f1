import API
import HTTP
import Replica
import StateMachine
import Transport

// `GET /v1/watch`.
extension APIServer {
    /// Opens a watch. One that starts now, or after what this node has not applied, needs a linearizable read for the current revision.
    func watch(_ request: APIRequest, _ handle: ResponseHandle) throws(APIError) {
        let (scopes, start) = (try Watch.scopes(request), try Watch.start(request))
        try streams.checkRoom()
        switch start {
        case .after(let position):
            return open(Watch(scopes, after: position), for: request.caller, tellsPlace: false, handle)
        case .resume(let position) where position.revision <= replica.stateMachine.lastApplied:
            return open(Watch(scopes, after: position), for: request.caller, tellsPlace: false, handle)
        case .now, .resume: break
        }
        replica.readBarrier { [self] result in
            let revision: UInt64
            switch result {
            case .success(let applied): revision = applied
            case .failure(let failure): return handle.respond(APIError(failure).response)
            }
            guard case .resume(let position) = start else {
                return open(
                    Watch(scopes, after: .endOf(revision: revision)), for: request.caller, tellsPlace: true, handle)
            }
            guard position.revision <= revision else {
                return handle.respond(Watch.neverReached(position, revision: revision).response)
            }
            open(Watch(scopes, after: position), for: request.caller, tellsPlace: false, handle)
        }
    }

    private func open(_ watch: Watch, for caller: Caller, tellsPlace: Bool, _ handle: ResponseHandle) {
        do throws(APIError) {
            try streams.checkRoom()
            if let refusal = watch.refusal(replica.stateMachine) { throw APIError(refusal) }
            streams.open(watch, for: caller, tellsPlace: tellsPlace, handle)
        } catch {
            handle.respond(error.response)
        }
    }
}
