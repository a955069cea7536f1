import DataFiles
import Raft

/// The responses of listed peers that keep a node from serving its cluster of one
/// (docs/internals/membership.md#clusters-of-one).
/// A finding ends only by another response from its address.
struct PeerFindings {
    /// At most one for each address, sorted by address.
    private(set) var conflicts: [PeerConflict]
    /// The addresses whose last response was that their node is starting. Its directory may have data.
    private(set) var starting: [String] = []
    /// The addresses whose last query has failed. Only for advice, and never iterated.
    private(set) var unreachable: Set<String> = []
    /// The contents of the ``DataFiles/ConflictsFile``.
    private var stored: [PeerConflict]

    /// Keeps the stored conflicts that still apply: an operator ends one by no longer listing its address.
    init(stored: [PeerConflict], listed: [String], hasData: Bool) {
        self.stored = stored
        conflicts = stored.filter { listed.contains($0.address) && $0.kind.needsData == hasData }
    }

    var isEmpty: Bool { conflicts.isEmpty && starting.isEmpty }

    /// False if all peers with a finding are empty.
    var mayInvolveData: Bool { !starting.isEmpty || conflicts.contains { $0.kind != .founder } }

    subscript(address: String) -> PeerConflict? { conflicts.first { $0.address == address } }

    mutating func noteStarting(at address: String) {
        if !starting.contains(address) { starting.append(address) }
    }

    mutating func noteFailure(at address: String) { unreachable.insert(address) }

    /// Ends a conflict unless the node at the address is still in that cluster.
    mutating func noteResponse(from cluster: ClusterID, at address: String) {
        starting.removeAll { $0 == address }
        unreachable.remove(address)
        if cluster == .none || cluster != self[address]?.cluster { endConflict(at: address) }
    }

    mutating func endConflict(at address: String) { conflicts.removeAll { $0.address == address } }

    mutating func confirm(_ conflict: PeerConflict) {
        // Only heartbeats may show the membership, and its remedy must not alternate with another.
        guard conflict.kind == .member || self[conflict.address]?.kind != .member else { return }
        endConflict(at: conflict.address)
        conflicts = (conflicts + [conflict]).sorted { $0.address < $1.address }
    }

    mutating func removeAll() {
        conflicts = []
        starting = []
    }

    /// The operations that store the conflicts, if they have changed since the last call.
    mutating func takeUpdate() -> [DiskOperation]? {
        guard conflicts != stored else { return nil }
        stored = conflicts
        return ConflictsFile.operations(for: conflicts)
    }
}
