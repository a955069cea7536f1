import API
import ReplicaTypes
import Transport

extension ReplicaAccess {
    /// Submits `call`, and then the call that `followUp` makes of its answer. The last of them gives the response.
    func submit(
        _ call: APICall, then followUp: @escaping (Answer) -> APICall?, by caller: Caller, _ handle: ResponseHandle
    ) {
        let complete: (Answer) -> Void = { [self] answer in
            guard let next = followUp(answer) else { return handle.respond(call.respond(answer)) }
            if let further = next.followUp { return submit(next, then: further, by: caller, handle) }
            submit(next.question, by: caller, for: .response(handle, next.respond))
        }
        submit(call.question, by: caller, for: .completion(complete))
    }
}
