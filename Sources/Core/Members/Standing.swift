/// A node's relation to its cluster. Whether it is ready, which requests it rejects and what it advises follow from this.
public enum Standing: Sendable {
    /// It has no cluster, and may form one.
    case forming
    /// It has no cluster, and expects its data from an existing one.
    case joining
    /// Its cluster knows its ID with another disk, and has not replaced that yet.
    case replacing
    /// It has an empty cluster from an earlier start, but its flags now tell it to join another one.
    case provisional
    /// It has no data, and runs at the address that it had as a member under another ID. See ``Predecessor``.
    case renamed
    /// It is a cluster of one, and is asking its listed peers whether it may serve. Requests wait for the result.
    case checking
    /// It is a cluster of one, and a listed peer may have the cluster that its clients expect. See ``PeerFindings``.
    case apart
    case member
    case removed
    /// It has accepted an invitation. Its directory is about to be discarded, so nothing may rewrite `FORMAT`.
    case restarting
    /// It belongs to a second cluster.
    case suspended
    /// It runs on a copy of a running member's directory, and is about to exit. See ``DataFiles/CopyFile``.
    case copy

    enum Event {
        /// Its flags, its directory or its peers rule out a new cluster.
        case expectsCluster
        case foundLostDisk
        case lostDiskReplaced
        case startedToJoin
        case foundPredecessor
        case startedAlone
        case foundConflict
        /// The reason for one of the last four events does not hold.
        case released
        /// Its cluster has another member.
        case joined
        /// It has applied entries of a cluster that has not removed it.
        case applied
        case removed
        case acceptedInvitation
        case foundSecondCluster
        case foundOriginal
    }

    /// The table of transitions. An event that it does not list changes nothing.
    func after(_ event: Event) -> Standing {
        switch (self, event) {
        case (.restarting, _), (.suspended, _), (.copy, _): self
        case (_, .acceptedInvitation): .restarting
        case (_, .foundSecondCluster): .suspended
        case (_, .foundOriginal): .copy
        case (_, .removed): .removed
        case (.forming, .expectsCluster), (.replacing, .lostDiskReplaced): .joining
        case (.forming, .foundLostDisk), (.joining, .foundLostDisk): .replacing
        case (.forming, .applied), (.joining, .applied), (.replacing, .applied), (.removed, .applied): .member
        case (.forming, .startedToJoin): .provisional
        case (.forming, .foundPredecessor): .renamed
        case (.forming, .startedAlone), (.joining, .startedAlone), (.member, .startedAlone), (.apart, .startedAlone):
            .checking
        case (.forming, .foundConflict), (.checking, .foundConflict), (.member, .foundConflict): .apart
        case (.provisional, .released), (.renamed, .released), (.checking, .released), (.apart, .released): .forming
        case (.provisional, .joined), (.renamed, .joined), (.apart, .joined): .member
        default: self
        }
    }

    /// False if a client's request cannot start now. An accepted one may still have to wait for a leader.
    @inline(__always)
    public func acceptsRequest(isStaleRead: @autoclosure () -> Bool) -> Bool {
        switch self {
        case .member, .forming: true
        // It would report every key as missing.
        case .joining: !isStaleRead()
        // Also stale reads at a removed node, since no purge reaches it.
        case .replacing, .provisional, .renamed, .checking, .apart, .removed, .restarting, .suspended, .copy: false
        }
    }

    /// True if the node stays out of service even with a leader. It then ends its clients' streams.
    public var isWithdrawn: Bool {
        switch self {
        case .forming, .joining, .replacing, .checking, .member: false
        case .provisional, .renamed, .apart, .removed, .restarting, .suspended, .copy: true
        }
    }

    /// True if only a restart can change it. Such a node rejects the messages of all clusters.
    var isFinal: Bool { self == .restarting || self == .suspended || self == .copy }
}
