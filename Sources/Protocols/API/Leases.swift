import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// `/v1/leases`: rights that one client has at a time, for as long as it renews them.
enum Leases {
    // MARK: Reads

    static func get(_ request: APIRequest) throws(APIError) -> APICall {
        let name = try request.name()
        let consistency: Consistency = try request.consistency()
        let withRemaining: Bool = try request.flag("remaining") ?? false
        var call: APICall = APICall(
            .read(.lease(.get(name: name)), consistency), wait: try successor(of: name, request)
        ) { answer in
            guard case .lease(.lease(let lease)) = answer else { return answer.refusal }
            guard let lease else { return Absence(.lease, name).response("nobody holds this lease") }
            if withRemaining { return response(of: lease, remaining: nil) }
            return .object(reserving: 256) { $0.pairs(of: lease) }
        }
        if withRemaining, consistency == .linearizable { call.followUp = remainingTime }
        return call
    }

    /// With `after=TOKEN&wait=SECONDS` the answer comes when somebody else than the owner of that token holds the lease.
    private static func successor(of name: [UInt8], _ request: APIRequest) throws(APIError) -> LeaseWait? {
        let milliseconds = try request.time("wait", within: 0...LeaseWait.maximumSeconds)
        let after = try request.number("after")
        guard let milliseconds else { return nil }
        return LeaseWait(name: name, milliseconds: milliseconds) { answer in
            guard case .lease(.lease(let lease)) = answer, lease == nil || lease?.token == after else { return nil }
            return LeaseWait.Awaited(token: lease?.token)
        }
    }

    static func list(_ request: APIRequest) throws(APIError) -> APICall {
        let query = LeaseQuery.list(
            prefix: request.parameters.first("prefix") ?? [], startAfter: request.parameters.first("start_after"),
            limit: try request.limit(), maxBytes: PageLimit.maxBytes)
        let withKeys: Bool = try request.flag("keys") ?? false
        let rules: AccessRules = request.caller.rules
        return APICall(.read(.lease(query), try request.consistency())) { answer in
            guard case .lease(.page(let leases, let next)) = answer else { return answer.refusal }
            let keyBytes: Int = withKeys ? leases.reduce(0) { $0 + $1.lease.attachedKeyBytes } : 0
            return .object(reserving: 64 + answer.byteCount + keyBytes) { json in
                json.list("leases", leases) { named, json in
                    json.pair("name", utf8: named.name)
                    json.pairs(of: named.lease)
                    if withKeys { json.pair(keysOf: named.lease, readableBy: rules) }
                }
                json.pair("next", optional: next)
            }
        }
    }

    /// A renewal changes nothing that is on disk: the leader answers it as it answers a read.
    static func renew(_ request: APIRequest) throws(APIError) -> APICall {
        let token = try request.readObject("invalid_body") { object in
            try Arguments(object, allowed: ["token"]).requiredLeaseToken("token")
        }
        let claim = LeaseClaim(name: try request.name(), token: token)
        return APICall(.read(.renew([claim]), .linearizable)) { answer in
            guard case .renewed(let times) = answer else { return answer.refusal }
            guard let milliseconds = times[0] else { return Answer.outcome(.leaseLost).refusal }
            return .object { $0.pairs(ofGrant: token, milliseconds: milliseconds) }
        }
    }

    /// The most leases that one request renews.
    static let maxRenewed = 1000

    static func renewAll(_ request: APIRequest) throws(APIError) -> APICall {
        let claims = try request.readObject("invalid_body") { object in
            guard let leases = try Arguments(object, allowed: ["renew"]).value("renew")?.array,
                (1...maxRenewed).contains(leases.count)
            else { throw ArgumentFailure("renew", "must be a list of 1 to \(maxRenewed) leases") }
            return try leases.map { lease in
                guard let object = lease.object else {
                    throw ArgumentFailure("renew", "must contain objects with `name` and `token`")
                }
                let arguments = try Arguments(object, allowed: ["name", "token"])
                return LeaseClaim(
                    name: try arguments.requiredName("name"), token: try arguments.requiredLeaseToken("token"))
            }
        }
        return APICall(.read(.renew(claims), .linearizable)) { answer in
            guard case .renewed(let times) = answer else { return answer.refusal }
            let lost = zip(claims, times).filter { $0.1 == nil }.map(\.0.name)
            return .object { $0.list("lost", utf8: lost) }
        }
    }

    // MARK: Writes

    static func acquire(_ request: APIRequest) throws(APIError) -> APICall {
        // A held lease is never granted, so `If-None-Match: *` needs only to be well-formed.
        _ = try request.putCondition()
        let name = try request.name()
        let (command, milliseconds) = try request.readObject("invalid_body") { object in
            let arguments = try Arguments(object, allowed: ["owner", "ttl", "value", "wait"])
            return (
                try LeaseCommand(granting: name, arguments),
                try arguments.time("wait", within: 0...LeaseWait.maximumSeconds)
            )
        }
        let wait = milliseconds.map { milliseconds in
            LeaseWait(name: name, milliseconds: milliseconds) { answer in
                guard case .outcome(.lease(.held(let lease))) = answer else { return nil }
                return LeaseWait.Awaited(token: lease.token)
            }
        }
        return try write(command, name, request, wait)
    }

    static func release(_ request: APIRequest) throws(APIError) -> APICall {
        guard let token = try request.number("token") else {
            throw .badRequest("invalid_query", "token=TOKEN is required: the fencing token of the lease to release")
        }
        let name = try request.name()
        return try write(.release(LeaseClaim(name: name, token: token)), name, request)
    }

    private static func write(
        _ command: LeaseCommand, _ name: [UInt8], _ request: APIRequest, _ wait: LeaseWait? = nil
    ) throws(APIError) -> APICall {
        let key = try request.idempotencyKey(path: Array("/v1/leases/\(RequestTarget.percentEncoded(name))".utf8))
        return APICall(.write(.lease(command), key: key), wait: wait, written)
    }

    @Sendable private static func written(_ answer: Answer) -> HTTPResponse {
        guard case .outcome(.lease(let outcome)) = answer else { return answer.refusal }
        switch outcome {
        case .granted(let token, let milliseconds):
            return .object { $0.pairs(ofGrant: token, milliseconds: milliseconds) }
        case .held(let lease):
            let owner = String(decoding: lease.owner, as: UTF8.self)
            let message = "`\(owner)` holds this lease; retry after it is released or has expired"
            return .json(.conflict, .error(message, code: "lease_held") { $0.pairs(of: lease) })
        case .released(let revision, let existed): return .deleted(revision, existed)
        case .grantedBefore, .expired, .tooManyKeys: return answer.refusal
        }
    }
}
