import API
import ReplicaTypes
import StateMachine

/// The tools for leases.
enum LeaseTools {
    static func get(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        call.read(.lease(.get(name: try call.arguments.requiredName("name")))) { answer, result in
            guard case .lease(.lease(let lease)) = answer else { return result.failure(answer) }
            guard let lease else { return result.failed("Nobody holds this lease. Use acquire_lease to acquire it.") }
            return result.done { $0.pairs(of: lease) }
        }
    }

    static func acquire(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let name = try call.arguments.requiredName("name")
        let command = try LeaseCommand(granting: name, call.arguments)
        return try call.write(.lease(command), on: name) { answer, result in
            switch answer {
            case .outcome(.lease(.granted(let token, let milliseconds))):
                result.done { $0.pairs(ofGrant: token, milliseconds: milliseconds) }
            case .outcome(.lease(.held(let lease))):
                result.failed(
                    """
                    Nothing was done: `\(String(decoding: lease.owner, as: UTF8.self))` holds this lease until it \
                    releases it, or until the lease expires about \(lease.milliseconds / 1000) seconds after the last \
                    renewal. Do other work, or retry then.
                    """)
            default: result.failure(answer)
            }
        }
    }

    static func renew(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let claim = try claim(call)
        if let header = try call.leaseHeader(), header.claim != claim || header.ends {
            throw ArgumentFailure(
                "name", "cannot be renewed under End-Lease or another lease's If-Lease: omit the header")
        }
        return call.read(.renew([claim])) { answer, result in
            guard case .renewed(let times) = answer else { return result.failure(answer) }
            guard let milliseconds = times[0] else { return result.failure(.outcome(.leaseLost)) }
            return result.done { $0.pairs(ofGrant: claim.token, milliseconds: milliseconds) }
        }
    }

    static func release(_ call: ToolCall) throws(ArgumentFailure) -> Work {
        let claim = try claim(call)
        return try call.write(.lease(.release(claim)), on: claim.name) { answer, result in
            guard case .outcome(.lease(.released)) = answer else { return result.failure(answer) }
            return result.done { $0.pair("ok", true) }
        }
    }

    private static func claim(_ call: ToolCall) throws(ArgumentFailure) -> LeaseClaim {
        LeaseClaim(
            name: try call.arguments.requiredName("name"), token: try call.arguments.requiredLeaseToken("token"))
    }
}
