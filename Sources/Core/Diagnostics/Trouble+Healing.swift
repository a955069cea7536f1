import Bytes

// Members whose disks are lost or replaced, and read replicas that expire.
extension Trouble {
    /// A member has an empty disk, and `--replace-after` is not set.
    public static func emptyDisk(_ name: String) -> Trouble {
        Trouble(
            .emptyDisk, of: [name], .degraded, "\(name) has an empty disk.",
            cure: """
                If its volume is not mounted, stop it and mount the volume. Otherwise run raftctl replace \(name), or \
                set --replace-after on every member
                """)
    }

    public static func emptyDisk(_ name: String, replacedInMilliseconds wait: UInt64) -> Trouble {
        Trouble(
            .emptyDisk, of: [name], .degraded, "\(name) has an empty disk; will be replaced \(countdown(wait)).",
            cure: "Wait. If its volume is not mounted, stop it now and mount the volume")
    }

    /// - Parameter obstacle: a clause.
    public static func emptyDisk(_ name: String, obstacle: String) -> Trouble {
        Trouble(
            .emptyDisk, of: [name], .degraded, "\(name) has an empty disk, and cannot be replaced yet: \(obstacle).",
            cure: "Fix the reported cause; the replacement then follows automatically")
    }

    /// Members have empty disks, and the others are no majority.
    static func emptyDisks(withoutMajority names: [String]) -> Trouble {
        Trouble(
            .emptyDisk, of: names, .critical,
            "\(list(names)) \(names.count == 1 ? "has an empty disk" : "have empty disks"), and nothing is replaced without a leader.",
            cure: """
                Mount the missing volumes, or start the other members; if a majority of the disks is lost, see \
                docs/operations/runbook.md, "When the majority is lost for good"
                """)
    }

    /// The node at a member's address has a directory of this cluster that is no longer the member's.
    public static func replacedDisk(_ name: String) -> Trouble {
        Trouble(
            .replacedDisk, of: [name], .degraded,
            "\(name) is running on a disk that was replaced. The cluster rejects it, and leaves it intact.",
            cure: "Stop it, and start it on its newer data directory or on an empty one")
    }

    /// An empty node has the ID of an unreachable member, but another address.
    /// - Parameter address: `nil` if the node does not know its address, and so cannot ask for the vacant place.
    public static func applicant(_ name: String, at address: String?) -> Trouble {
        let join = address == nil ? ", then raftctl join \(name) HOST:PORT with the new address" : ""
        return Trouble(
            .replacementWaiting, of: [name], .degraded,
            "\(name) is unreachable, and an empty node with its ID is waiting at \(address ?? "another address").",
            cure: "If the old disk is lost, admit the new node: run raftctl replace \(name)\(join)")
    }

    public static func joiningElsewhere(_ name: String) -> Trouble {
        Trouble(
            .foreignNode, of: [name], .degraded,
            "the node at the address of \(name) is empty, and is joining or forming another cluster.",
            cure: "If it belongs to this one, correct its --join or --peers; otherwise give it another address")
    }

    public static func expiring(_ name: String, inMilliseconds wait: UInt64) -> Trouble {
        Trouble(
            .replicaExpiring, of: [name], .degraded,
            "the read replica \(name) is unreachable; will be removed \(countdown(wait)).",
            cure: "Restart it, or remove it now with raftctl leave \(name)")
    }

    /// - Parameter obstacle: a clause.
    public static func expiring(_ name: String, obstacle: String) -> Trouble {
        Trouble(
            .replicaExpiring, of: [name], .degraded,
            "the read replica \(name) is unreachable, and cannot be removed yet: \(obstacle).",
            cure: "Restart it, or fix the reported cause; the removal then follows automatically")
    }

    private static func countdown(_ milliseconds: UInt64) -> String {
        milliseconds == 0 ? "now" : "in \(Printable.duration(seconds: (Double(milliseconds) / 1000).rounded(.up)))"
    }

    /// This problem, followed by its effect on writes.
    func adding(_ outlook: WriteOutlook?) -> Trouble {
        Trouble(kind, of: members, severity, message + Self.suffix(outlook), cure: cure)
    }
}
