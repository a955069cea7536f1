public import Diagnostics
public import PeerProtocol
public import Raft

/// The nodes that respond at members' addresses in place of the members' disks, or ask for their places from elsewhere.
public struct Sightings: Sendable {
    public enum Kind: Sendable {
        /// It has the member's ID, and belongs to no cluster.
        case emptyDisk
        /// It has the member's ID, and another directory of this cluster.
        case replacedDisk
        /// It has the member's ID and no data, but is on its way into another cluster.
        case joiningElsewhere
        case stranger
    }

    public struct Sighting: Sendable {
        public let kind: Kind
        public let instance: InstanceID
        fileprivate let cluster: ClusterID
        /// The first response of an uninterrupted series.
        public let since: Instant
        fileprivate var last: Instant
    }

    /// The longest pause within a series. Members ping each other once a second.
    private static let gapMilliseconds: UInt64 = 5_000
    /// The time for which an applicant is remembered. It asks every five seconds.
    private static let applicantMilliseconds: UInt64 = 15_000

    /// Never iterated.
    private var all: [Member.Number: Sighting] = [:]
    private var applicants: [Member.Number: (address: String?, last: Instant)] = [:]

    public init() {}

    /// Takes a response from the member's address.
    public mutating func note(_ response: PeerResponse, at member: Member, of cluster: ClusterID, now: Instant) {
        let header: PeerHeader = response.header
        guard header.sender.instance != member.instance else { return noteAlive(member.number) }
        let kind: Kind =
            switch header.clusterID {
            case _ where header.sender.nodeID != member.nodeID || member.instance == nil: .stranger
            case .none: response.body == .refused(.otherCluster) ? .joiningElsewhere : .emptyDisk
            case cluster: .replacedDisk
            default: .stranger
            }
        let known: Sighting? = self[member.number, now: now]
        let since: Instant? = known?.instance == header.sender.instance && known?.kind == kind ? known?.since : nil
        all[member.number] = Sighting(
            kind: kind, instance: header.sender.instance, cluster: header.clusterID, since: since ?? now, last: now)
    }

    /// Takes the hello of a node that may be empty and have a member's ID.
    public mutating func note(_ hello: Hello, _ header: PeerHeader, in configuration: Configuration, now: Instant) {
        guard header.clusterID == .none, let member = configuration.member(named: header.sender.nodeID),
            let disk = member.instance, disk != header.sender.instance, hello.address != member.address
        else { return }
        applicants[member.number] = (hello.isAddressExplicit ? hello.address : nil, now)
    }

    /// Describes the empty node that asks for the member's place from another address.
    public func applicant(for member: Member, now: Instant) -> Trouble? {
        guard let (address, last) = applicants[member.number], member.instance != nil,
            now.milliseconds(since: last) < Self.applicantMilliseconds,
            self[member.number, now: now]?.kind != .emptyDisk
        else { return nil }
        return .applicant(member.name, at: address)
    }

    /// The member's own disk was heard, at any address.
    public mutating func noteAlive(_ number: Member.Number) { all[number] = nil }

    public subscript(number: Member.Number, now now: Instant) -> Sighting? {
        all[number].flatMap { now.milliseconds(since: $0.last) < Self.gapMilliseconds ? $0 : nil }
    }

    /// True if one other cluster responds at the addresses of all these members.
    public func areInOneCluster(_ members: [Member], otherThan own: ClusterID, now: Instant) -> Bool {
        let clusters: [ClusterID] = members.map { self[$0.number, now: now]?.cluster ?? .none }
        return clusters.allSatisfy { $0 == clusters[0] && $0 != .none && $0 != own }
    }

    mutating func keepMembers(of configuration: Configuration) {
        all = all.filter { configuration[$0.key] != nil }
        applicants = applicants.filter { configuration[$0.key] != nil }
    }
}
