import Bytes
import HTTP
import Reactor

/// Limits how many HTTP/1.1 connections hold a large request body. The others stop reading, and continue in order.
final class LargeBodies {
    /// A connection's place, from its request until its response. It is returned when this is released.
    final class Permit {
        fileprivate(set) var isGranted: Bool = false
        fileprivate let onGrant: () -> Void
        private let owner: LargeBodies

        fileprivate init(_ owner: LargeBodies, onGrant: @escaping () -> Void) {
            self.owner = owner
            self.onGrant = onGrant
        }

        deinit { if isGranted { owner.release() } }
    }

    private struct Waiter {
        weak var permit: Permit?
    }

    /// The received part of a body from which on it needs a permit.
    static let thresholdBytes: Int = 3 << 20

    private var heldCount: Int = 0
    private var waiting: Deque<Waiter> = Deque()

    /// - Parameter onGrant: runs later, if the permit is not granted at once.
    func request(limit: Int, onGrant: @escaping () -> Void) -> Permit {
        let permit: Permit = Permit(self, onGrant: onGrant)
        permit.isGranted = heldCount < limit
        if permit.isGranted { heldCount += 1 } else { waiting.append(Waiter(permit: permit)) }
        return permit
    }

    private func release() {
        while let waiter = waiting.popFirst() {
            guard let permit = waiter.permit else { continue }
            permit.isGranted = true
            return permit.onGrant()
        }
        heldCount -= 1
    }
}

extension ServerSession {
    /// Requests or returns the permit for a large body.
    /// - Parameter hasWritten: true if a response may have ended.
    /// - Returns: false while the connection must wait for it.
    func mayRead(bodyBytes: Int, hasWritten: Bool) -> Bool {
        guard bodyBytes > LargeBodies.thresholdBytes else {
            if hasWritten, bodyPermit != nil, connection.outstanding == 0 { bodyPermit = nil }
            return true
        }
        if bodyPermit == nil {
            bodyPermit = server.largeBodies.request(limit: server.options.maxLargeBodies) { [weak self] in
                self?.server.loop.defer { self?.settle() }
            }
        }
        return bodyPermit?.isGranted == true
    }
}
