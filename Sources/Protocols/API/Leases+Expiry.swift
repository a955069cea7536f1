import Bytes
import HTTP
import ReplicaTypes
import StateMachine

// The optional details of a lease: its remaining time and its attached keys.
extension Leases {
    /// The query for the remaining time of the lease in `found`; `nil` if `found` has no lease.
    ///
    /// The first query has checked that the caller may read this lease.
    @Sendable static func remainingTime(of found: Answer) -> APICall? {
        guard case .lease(.lease(let lease?)) = found else { return nil }
        return APICall(.read(.leaseTime(lease.token), .linearizable)) { answer in
            // Without a timer, the lease is either new to this leader or has just expired.
            guard case .leaseTime(let left) = answer, left != .max else { return response(of: lease, remaining: nil) }
            return response(of: lease, remaining: left)
        }
    }

    /// - Parameter remaining: in milliseconds; `nil` if it is unknown.
    static func response(of lease: Lease, remaining: UInt64?) -> HTTPResponse {
        .object(reserving: 256) { json in
            json.pairs(of: lease)
            if let remaining { return json.pair("expires_in", milliseconds: remaining) }
            json.key("expires_in")
            json.null()
        }
    }
}

extension JSONWriter {
    /// Writes `keys`: the keys attached to `lease`, without those that `rules` do not allow to read.
    mutating func pair(keysOf lease: Lease, readableBy rules: AccessRules) {
        list("keys", lease.attachedKeys.filter { rules.mayRead(.keys, $0.key) }) { attached, json in
            json.pair("key", utf8: attached.key)
            json.pair("revision", attached.revision)
        }
    }
}

extension QueryParameter {
    static let remaining: QueryParameter = QueryParameter(
        name: "remaining",
        schema: [
            "type": "boolean", "default": false,
            "description": "Adds `expires_in`, which costs one more request to the leader.",
        ])
    static let attachedKeys: QueryParameter = QueryParameter(
        name: "keys",
        schema: ["type": "boolean", "default": false, "description": "Lists the keys that are attached to each lease."])
}
