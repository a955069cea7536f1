public import Raft

extension Configuration {
    /// As ``Raft/Configuration/moving(_:)``, but a vacant place gives up an address that a member has taken, and gets
    /// one that has become free. Otherwise members that have exchanged their addresses would block each other.
    public func movingPastVacancies(_ addresses: [InstanceID: String]) -> Configuration? {
        let taken: [String] = members.compactMap { $0.instance.flatMap { addresses[$0] } }
        var freed: [String] = members.filter { $0.instance.flatMap { addresses[$0] } != nil }.map(\.address)
            .filter { !taken.contains($0) }
        var shifted: Configuration = self
        for place in members.indices where isVacant(members[place].number) && taken.contains(members[place].address) {
            if let address = freed.popLast() { shifted.members[place].address = address }
        }
        guard let next = shifted.moving(addresses), Set(next.members.map(\.address)).count == members.count else {
            return moving(addresses)
        }
        return next
    }
}
