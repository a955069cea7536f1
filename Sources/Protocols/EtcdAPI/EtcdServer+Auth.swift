import API
import Etcd
import HTTP
import ReplicaTypes
import StateMachine

// Who calls. A login takes the name and the text of a token, and the answer is that token: so it holds on every node, and does not time out.
extension EtcdServer {
    /// Finds the caller by the tokens that this node knows.
    /// - Parameter isCurrent: true if the leader was asked for the tokens already.
    /// - Returns: false if the leader must be asked first.
    @inline(never)
    func identify(_ call: EtcdCall, for access: EtcdMethod.Access, isCurrent: Bool = false) throws(EtcdError) -> Bool {
        guard call.caller === Caller.nobody, access != .everybody else { return true }
        guard let caller = try caller(with: call.credentials, of: call, isCurrent: isCurrent) else { return false }
        call.caller = call.origin?.locate(caller) ?? caller
        if access == .administrator, !caller.rules.isAdministrator {
            try permit(call) { throw caller.forbidden("administer the cluster") }
        }
        return true
    }

    /// Asks the leader for the tokens, finds the caller, and continues.
    /// - Parameter isLocal: true if a cluster without tokens serves the request without a leader.
    @inline(never)
    func identifyByLeader(
        _ call: EtcdCall, for access: EtcdMethod.Access, isLocal: Bool,
        then step: @escaping () throws(EtcdError) -> Void
    ) throws(EtcdError) {
        // A stream outlasts a node's join, and would end when the cluster's tokens arrive.
        let isEarlyStream: Bool = call.method.shape == .bidirectional && replica.stateMachine.lastApplied == 0
        let needsLeader = !isLocal || replica.isClosed || isEarlyStream
        let again = { [self] (isCurrent: Bool) throws(EtcdError) in
            if try identify(call, for: access, isCurrent: isCurrent) { return try step() }
            try identifyByLeader(call, for: access, isLocal: isLocal, then: step)
        }
        if !needsLeader, !standing.hasLeader { return try again(true) }
        tokens.inquire(needsLeader: needsLeader) { [self] failure in
            call.attempt { () throws(EtcdError) in
                guard failure != nil, needsLeader else { return try again(true) }
                guard mayWait(call) else { throw standing.mayRecover ? .noLeader : .stopped }
                later(call) { () throws(EtcdError) in try again(false) }
            }
        }
    }

    /// - Returns: `nil` if the leader must be asked first.
    private func caller(with credentials: TokenVerifier.Credentials, of call: EtcdCall, isCurrent: Bool)
        throws(EtcdError) -> Caller?
    {
        do throws(APIError) {
            if case .caller(let caller) = try tokens.identify(credentials, isCurrent: isCurrent) {
                return caller
            }
            guard isCurrent else { return nil }
            throw .unknownToken
        } catch {
            replica.audit(.refused("etcd API call: \(error.reason?.message ?? "")", from: call.origin?.address))
            guard case .none = credentials.authorization else { throw .invalidToken }
            throw credentials.commonName == nil ? .userEmpty : .permissionDenied
        }
    }

    /// True if the cluster is open, or this node knows the token.
    func knows(_ credentials: TokenVerifier.Credentials) -> Bool {
        // discarded: `identify` tells a stranger why
        if case .caller = try? tokens.identify(credentials, isCurrent: true) { true } else { false }
    }

    /// The rest of a large request is not received from somebody who may do nothing.
    func admitLargeRequest(of call: EtcdCall) throws(EtcdError) {
        // discarded: the caller is found again when the request is whole
        if !tokens.areMissing { _ = try caller(with: call.credentials, of: call, isCurrent: true) }
    }

    /// Runs a check of the caller's rules. etcd's error has no reason, so that goes to the audit log.
    func permit(_ call: EtcdCall, _ check: () throws -> Void) throws(EtcdError) {
        do {
            try check()
        } catch {
            replica.audit(.refused("\(error)", from: call.origin?.address))
            throw .permissionDenied
        }
    }

    func authenticate(_ request: AuthenticateRequest, _ call: EtcdCall) {
        readBarrier(for: call) { [self] () throws(EtcdError) in
            guard replica.isClosed else { throw .authenticationOff }
            let credentials = TokenVerifier.Credentials(
                authorization: .init(etcd: ArraySlice(request.password.utf8)), commonName: nil)
            // discarded: a failed login does not tell why
            guard let caller = try? caller(with: credentials, of: call, isCurrent: true), caller.name == request.name
            else {
                throw .authenticationFailed
            }
            call.reply(AuthenticateResponse.with { $0.token = request.password })
        }
    }

    func authStatus(_: EmptyRequest, _ call: EtcdCall) {
        call.reply(
            AuthStatusResponse.with {
                ($0.enabled, $0.authRevision) = (replica.isClosed, replica.stateMachine.tokenRevision)
            })
    }
}
