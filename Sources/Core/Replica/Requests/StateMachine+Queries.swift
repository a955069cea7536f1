import Etcd
import Raft
public import ReplicaTypes
public import StateMachine

extension StateMachine {
    /// The answer to a query, from this state alone.
    /// - Parameter ending: the tokens of leases whose end is in the log already: they are lost.
    public func answer(_ query: Query, ending: Set<UInt64> = [], loaded: LoadedBlocks = [:]) -> Answer {
        switch query {
        case .get(let key): .value(get(key))
        case .list(let prefix, let startAfter, let limit, let maxBytes):
            .page(list(prefix: prefix, startAfter: startAfter, limit: limit, maxBytes: maxBytes))
        case .level(let prefix, let delimiter, let startAfter, let limit):
            .level(level(prefix: prefix, delimiter: delimiter, startAfter: startAfter, limit: limit))
        case .changes(let prefix, let position, let limit, let maxBytes):
            .changes(
                events(
                    after: position ?? .endOf(revision: lastApplied), prefix: prefix, limit: limit, maxBytes: maxBytes),
                cluster: configuration.clusterID, revision: lastApplied)
        case .session(let query): .session(answer(query, loaded: loaded))
        case .heap(let query): .heap(answer(query))
        // The bytes are not in the state.
        case .excerpt(let query): .heap(.heap(heap(query.heap)))
        case .lease(let query): .lease(answer(query))
        case .queue(let query): .queue(answer(query))
        case .renew(let claims), .confirmRenewal(let claims): .renewed(claims.map { milliseconds(of: $0, ending) })
        case .regrant(let claim):
            .outcome(
                milliseconds(of: claim, ending).map { .lease(.granted(token: claim.token, milliseconds: $0)) }
                    ?? .leaseLost)
        case .leaseTime: .leaseTime(.max)
        case .etcd(let operation): keyspace.answer(operation)
        case .etcdKey(let key): .etcdKey(etcdKey(key), revision: etcdRevision)
        case .revision: .revision(lastApplied)
        case .withRevision(let query): .withRevision(answer(query, loaded: loaded), lastApplied)
        case .dryRun(let operation):
            rejection(ofSessionWrite: operation).map(Answer.outcome) ?? .dryRunPassed(sessionSizeLimit: nil)
        case .snapshot: .snapshot(self)
        case .tokens: .tokens(allTokens, isClosed: isClosed)
        }
    }

    /// The time that a claimed lease lasts; `nil` if it is lost.
    private func milliseconds(of claim: LeaseClaim, _ ending: Set<UInt64>) -> UInt64? {
        guard !ending.contains(claim.token), let lease = lease(claim.name), lease.token == claim.token else {
            return nil
        }
        return lease.milliseconds
    }
}

extension Keyspace {
    /// The most that a read costs on the replica's thread: a page of 1,000 keys.
    private static let maximumCost: Int = 8_000

    func answer(_ operation: RequestOp) -> Answer {
        cost(of: operation, limit: Self.maximumCost) > Self.maximumCost
            ? .keyspace(self) : .outcome(.etcd(read(operation)))
    }
}
