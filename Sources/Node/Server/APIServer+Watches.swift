import API
import StateMachine
import Transport

// `GET /v1/watch`.
extension APIServer {
    /// Opens a watch. One that starts now, or after what this node has not applied, needs a linearizable read for the current revision.
    func watch(_ request: APIRequest, _ handle: ResponseHandle) throws(APIError) {
        let (scopes, start) = (try Watch.scopes(request), try Watch.start(request))
        let expands: Bool = try Watch.expands(request)
        func begin(after position: EventPosition, index: UInt64? = nil) {
            let watch: Watch = Watch(scopes, after: position, index: index, expands: expands)
            open(watch, for: request.caller, tellsPlace: start == .now, handle)
        }
        try streams.checkRoom()
        switch start {
        case .after(let position): return begin(after: position)
        case .resume(let position, let index) where position.revision <= replica.stateMachine.lastApplied:
            return begin(after: position, index: index)
        case .now, .resume: break
        }
        replica.readBarrier { result in
            let revision: UInt64
            switch result {
            case .success(let applied): revision = applied
            case .failure(let failure): return handle.respond(APIError(failure).response)
            }
            guard case .resume(let position, let index) = start else {
                return begin(after: .endOf(revision: revision))
            }
            guard position.revision <= revision else {
                return handle.respond(Watch.neverReached(position, revision: revision).response)
            }
            begin(after: position, index: index)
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
