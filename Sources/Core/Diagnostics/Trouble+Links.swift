extension Trouble {
    static func broken(_ link: BrokenLink) -> Trouble {
        Trouble(
            .linkBroken, of: [link.recipient], .degraded,
            "\(link.sender) cannot reach \(link.recipient), which is running: \(link.reason).",
            cure: """
                Check the --advertise-addr of \(link.recipient), the firewalls and the MTU between the two, their \
                certificates, and their limits of open files
                """)
    }

    /// - Parameter reason: why the node cannot use the files that its flags name.
    public static func certificatesNotLoaded(_ name: String, reason: String) -> Trouble {
        Trouble(
            .certificateNotLoaded, of: [name], .degraded,
            "\(name) keeps its previous certificates, since it cannot load its files: \(reason).",
            cure: "Correct the files before you restart \(name); they are reloaded automatically")
    }

    /// - Parameters:
    ///   - name: a member that is not heard.
    ///   - witness: the member whose connections to it fail in TLS.
    static func tlsFails(_ name: String, at witness: String, reason: String) -> Trouble {
        Trouble(
            .tlsFailure, of: [name], .degraded,
            "\(name) is running, but the TLS connections from \(witness) to it fail: \(reason).", cure: tlsCure)
    }

    static let tlsCure: String = """
        Give all members the same --cluster-ca, and certificates from it that are valid; they are reloaded \
        automatically. No member is lost, so do not replace one
        """

    public static func oneWay(_ name: String) -> Trouble {
        Trouble(
            .oneWay, of: [name], .degraded, "\(name) is unreachable, although it is running and reaches the leader.",
            cure:
                "Check that its firewall admits the other members to its cluster port, and check its advertised address"
        )
    }

    /// A member that hears the leader, but fails its clients' requests.
    static func notServing(_ name: String, reason: String) -> Trouble {
        Trouble(
            .notServing, of: [name], .degraded, "\(name) does not serve its clients: \(reason).",
            cure: "Send clients to another member. If this persists, check the network, disk and CPU of \(name)")
    }

    /// A member that is running and reaches other members, but not the leader.
    public static func cutOff(_ name: String, leader: String) -> Trouble {
        Trouble(
            .cutOff, of: [name], .degraded,
            "\(name) reaches other members, but not the leader \(leader), so it serves no writes.",
            cure:
                "Check the network and firewalls between the two, or run raftctl transfer to a member that reaches all")
    }
}
