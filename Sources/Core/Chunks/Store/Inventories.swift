public import PeerProtocol
public import Raft

/// The latest responses of the other members to ``ChunkRequest/inventory``. Membership checks share them.
struct Inventories {
    /// Never iterated.
    fileprivate var latest: [InstanceID: Inventory] = [:]
    fileprivate var inFlight: Set<InstanceID> = []
}

/// A member's report of the chunks that it lacks.
public struct Inventory {
    /// The response describes the member at this time or later.
    public let requestedAt: Instant
    /// `nil` if the member did not respond.
    public let response: ChunkResponse?
}

extension ChunkStore {
    /// Asks another member, unless a request is in flight or the last one is younger than the interval.
    public func requestInventory(of member: Member, everyMilliseconds interval: UInt64, now: Instant) {
        guard let instance = member.instance, instance != identity.instance,
            now >= inventories.latest[instance]?.requestedAt.advanced(byMilliseconds: interval) ?? .zero,
            inventories.inFlight.insert(instance).inserted
        else { return }
        send(.inventory, to: member, for: .inventory(instance, requestedAt: now))
    }

    /// A member's latest inventory; `nil` if it was requested before `start`.
    public func inventory(of instance: InstanceID, requestedSince start: Instant) -> Inventory? {
        inventories.latest[instance].flatMap { $0.requestedAt >= start ? $0 : nil }
    }

    func receive(_ inventory: Inventory, of instance: InstanceID) {
        inventories.inFlight.remove(instance)
        inventories.latest[instance] = inventory
    }
}
