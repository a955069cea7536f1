import API
import Diagnostics
import HTTP
import Reactor
import ReplicaTypes
import Transport

// `GET /v1/purge`, `GET /v1/usage` and `GET /v1/log`.
extension APIServer {
    func reportPurge(_ request: APIRequest, _ handle: ResponseHandle) throws(APIError) {
        let index = try Purges.index(request)
        afterReadBarrier(handle) { [self] in
            let node = replica.nodeState(clientAddress: clientAddress)
            replica.survey(node) { health, _ in handle.respond(Purges.response(index: index, node.status, health)) }
        }
    }

    func reportUsage(_ request: APIRequest, _ handle: ResponseHandle) throws(APIError) {
        let usage = try UsageRequest(request)
        afterReadBarrier(handle) { [self] in
            workers.run(.long, while: { handle.isConnected }) { [state = replica.stateMachine] in
                usage.response(state)
            } then: {
                handle.respond($0)
            }
        }
    }

    func readLog(_ request: APIRequest, _ handle: ResponseHandle) throws(APIError) {
        let wanted = try LogRequest(request)
        if let host = wanted.shipper { onShipper?(host) }
        afterReadBarrier(handle) { [self] in
            workers.run(.long, while: { handle.isConnected }) { [excerpt = replica.logExcerpt()] () -> HTTPResponse in
                do {
                    return LogRequest.response(try excerpt.page(from: try wanted.first(in: excerpt.head)))
                } catch let error as APIError {
                    return error.response
                } catch {
                    return APIError(.unavailable(reason: "cannot read the log: \(error); retry, or use another node"))
                        .response
                }
            } then: {
                handle.respond($0)
            }
        }
    }

    private func afterReadBarrier(_ handle: ResponseHandle, _ respond: @escaping () -> Void) {
        replica.readBarrier { result in
            if case .failure(let failure) = result { handle.respond(APIError(failure).response) } else { respond() }
        }
    }
}
