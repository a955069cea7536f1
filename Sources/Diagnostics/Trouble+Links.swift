extension Trouble {
    /// A member that is running and reaches other members, but not the leader.
    public static func cutOff(_ name: String, leader: String) -> Trouble {
        Trouble(
            .degraded, "\(name) reaches other members, but not the leader \(leader), so it serves no writes.",
            cure:
                "Check the network and firewalls between the two, or run raftctl transfer to a member that reaches all")
    }
}
