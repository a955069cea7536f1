import HTTP
import ReplicaTypes
import StateMachine

/// The leases that a write depends on, or ends with.
extension APIRequest {
    /// The question to the replica: the one that `read` finds; a write with `If-Lease: NAME;TOKEN` only while that lease is held, and with
    /// `End-Lease` so that the lease ends with it.
    /// - Throws: 400 if such a header is malformed, or does not belong to a write of what clients keep.
    public func call(_ read: (APIRequest) throws(APIError) -> APICall) throws(APIError) -> APICall {
        let call = try read(self)
        guard let (claim, ends) = try lease() else { return call }
        // A dry run has its lease already.
        if case .read(.dryRun, _) = call.question { return call }
        guard case .write(let operation, let key) = call.question, operation.mayBeUnderLease else {
            throw .badRequest(
                "invalid_lease",
                "\(ends ? "End-Lease" : "If-Lease") applies only to writes of keys, sessions, heaps and leases")
        }
        var leased: APICall = APICall(
            .write(.underLease(claim, ends: ends, operation), key: key), wait: call.wait, call.respond)
        leased.followUp = call.followUp
        return leased
    }

    /// The same for an operation alone.
    func underLease(_ operation: Operation) throws(APIError) -> Operation {
        try lease().map { .underLease($0.claim, ends: $0.ends, operation) } ?? operation
    }

    /// The caller for a transport of MCP, whose tools write under the request's lease.
    public func leasedCaller() -> Caller {
        do {
            return try lease().map {
                Caller(name: caller.name, caller.proof, caller.rules, address: caller.address, lease: $0)
            } ?? caller
        } catch {
            return Caller(name: caller.name, caller.proof, caller.rules, address: caller.address, hasInvalidLease: true)
        }
    }

    func lease() throws(APIError) -> (claim: LeaseClaim, ends: Bool)? {
        let (needed, ended) = (http.headers.firstBytes("if-lease"), http.headers.firstBytes("end-lease"))
        guard let text = ended ?? needed else { return nil }
        guard needed == nil || ended == nil else {
            throw .badRequest(
                "invalid_lease", "give either If-Lease or End-Lease, not both: End-Lease implies If-Lease")
        }
        let header = ended == nil ? "If-Lease" : "End-Lease"
        guard http.headers.count(of: header) == 1 || http.headers.allBytes(header).allSatisfy({ $0 == text }) else {
            throw .badRequest(
                "invalid_lease", "\(header) has different values, but a write can depend on one lease only")
        }
        return (try APIError.unlessRead("invalid_lease") { try LeaseClaim(header, utf8: text) }, ended != nil)
    }

    /// An operation whose keys expire if the query says so: `ttl=SECONDS`, or `lease=NAME;TOKEN`.
    /// - Throws: 400 if that is malformed, or if a key is too long for it.
    func expiring(_ operation: Operation) throws(APIError) -> Operation {
        let claim = try parameters.first("lease").map { (text) throws(APIError) in
            try APIError.unlessRead("invalid_query") { try LeaseClaim("lease", String(decoding: text, as: UTF8.self)) }
        }
        let milliseconds = try time("ttl", within: Lease.seconds)
        guard claim != nil || milliseconds != nil else { return operation }
        guard claim == nil || milliseconds == nil else {
            throw .badRequest("invalid_query", "a key may have a ttl or a lease, not both")
        }
        guard (operation.writtenKeys() ?? []).allSatisfy({ $0.count <= Key.maximumExpiringCount }) else {
            throw .badRequest(
                "invalid_key", "a key with a ttl or a lease may have at most \(Key.maximumExpiringCount) bytes")
        }
        return .expiring(claim.map(KeyExpiry.with) ?? .after(milliseconds: milliseconds ?? 0), operation)
    }
}
