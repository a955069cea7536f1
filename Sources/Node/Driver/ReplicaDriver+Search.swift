import Raft
import Reactor
import ReplicaTypes
import StateMachine

/// Fills the page of a search in steps. The event loop only collects the entries of each, and a worker scans them.
extension ReplicaDriver {
    /// The time after which a page takes no further step, so that a busy node responds before its client gives up.
    private static let searchMilliseconds: UInt64 = 1000

    /// - Parameter hasRevision: true if the answer includes a revision, which is that of the first step.
    func search(_ search: SessionSearch, _ consistency: Consistency, hasRevision: Bool, for pending: PendingRequest) {
        let deadline: Instant = now.advanced(byMilliseconds: Self.searchMilliseconds)
        var page: SearchPage = SearchPage(search)
        var revision: UInt64?

        func finish() {
            pending.complete(hasRevision ? .withRevision(.session(page.answer), revision ?? 0) : .session(page.answer))
        }
        func scan(_ answer: Answer) {
            guard case .withRevision(.session(.unscanned(let step)), let current) = answer else {
                // After the first step, the next request reports the failure.
                guard revision == nil else { return finish() }
                if !hasRevision, case .withRevision(let inner, _) = answer { return pending.complete(inner) }
                return pending.complete(answer)
            }
            revision = revision ?? current
            loop.workers.run(.long, step.scan) { [self] matches, next in
                page.add(matches, next: next)
                guard !page.isComplete, now < deadline, !pending.isAbandoned else { return finish() }
                // The state is at least as new as at the first step.
                send(.read(.withRevision(.session(page.nextStep)), .stale), for: .completion(scan))
            }
        }
        send(.read(.withRevision(.session(page.nextStep)), consistency), for: .completion(scan))
    }
}
